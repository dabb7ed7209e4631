/** Runs Node.js in a process of its own, and collects its output. */
import { execFile } from 'node:child_process';

const INTERRUPTED = 130;

/** Rejects, so that no result is saved, if the process was interrupted or killed. */
export function runNode(args: readonly string[], cwd: string, env = {}): Promise<{ stdout: string; stderr: string }> {
  return new Promise((resolve, reject) => {
    const options = { cwd, env: { ...process.env, ...env }, maxBuffer: Number.POSITIVE_INFINITY };
    execFile(process.execPath, args, options, (error, stdout, stderr) => {
      if (error !== null && (typeof error.code !== 'number' || error.code === INTERRUPTED)) reject(error);
      else resolve({ stdout, stderr });
    });
  });
}
