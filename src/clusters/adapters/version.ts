/** Asks a binary for its version. The answer is only for information. */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';

const run = promisify(execFile);
const LIMITS = { timeout: 100_000, maxBuffer: 1 << 20 } as const;

/** The first group of `pattern` in the output of `binary args`; `unknown` if there is no match. */
export async function versionOf(binary: string, args: readonly string[], pattern: RegExp): Promise<string> {
  try {
    const { stdout, stderr } = await run(binary, [...args], LIMITS);
    return pattern.exec(`${stdout}\n${stderr}`)?.[1] ?? 'unknown';
  } catch {
    return 'unknown';
  }
}
