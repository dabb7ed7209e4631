/**
 * Runs `lightcone simulate FILE ...options` in a child process, for a test under Jest. Resolves with the report of a pass. For any other
 * verdict it rejects with an Error that has the report as its message, and the command's `exitCode`.
 * A relative `file` begins at the working directory.
 */
export function checkProgramFile(file: string, options?: readonly string[]): Promise<string>;
