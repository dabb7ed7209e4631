/**
 * Runs `lightcone ...args` in a child process, under any test runner. Resolves with the report of a pass. For any other verdict it
 * rejects with an Error that has the report as its message, and the command's `exitCode`.
 * `testFile` is `import.meta.url` or `__filename`. The command runs in `cwd`, which begins at the folder of that file.
 */
export function expectPass(args: readonly string[], project: { readonly testFile: string; readonly cwd: string }): Promise<string>;
