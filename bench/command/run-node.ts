/** Runs Node.js in a process of its own, and collects its output. */
import { execFile } from 'node:child_process';

interface Options {
  readonly cwd: string;
  readonly env?: { readonly [name: string]: string };
  /** After this time the process is interrupted as by Ctrl-C, and what it then prints counts. */
  readonly limitMs?: number | undefined;
}

const INTERRUPTED = 130;

/** Rejects, so that no result is saved, if anybody else interrupted or killed the process. */
export function runNode(args: readonly string[], { cwd, env, limitMs }: Options): Promise<{ stdout: string; stderr: string }> {
  return new Promise((resolve, reject) => {
    const options = { cwd, env: { ...process.env, ...env }, maxBuffer: Number.POSITIVE_INFINITY };
    const child = execFile(process.execPath, args, options, (error, stdout, stderr) => {
      clearTimeout(timer);
      const hasEndedByItself = error === null || (typeof error.code === 'number' && error.code !== INTERRUPTED);
      if (hasEndedByItself || child.killed) resolve({ stdout, stderr });
      else reject(error);
    });
    // The `timeout` of execFile would discard the output that follows the signal.
    const timer = limitMs === undefined ? undefined : setTimeout(() => child.kill('SIGINT'), limitMs);
  });
}
