/** Runs Node.js in a process of its own, and collects its output. */
import { execFile } from 'node:child_process';
import { createInterface } from 'node:readline';

const INTERRUPTED = 130;

interface RunOptions {
  readonly env?: { readonly [name: string]: string };
  /** Is given each line of stderr. When it returns true, the process gets one SIGINT. */
  readonly interruptsAt?: (line: string) => boolean;
}

interface Output {
  readonly stdout: string;
  readonly stderr: string;
  /** By `interruptsAt`. */
  readonly wasInterrupted: boolean;
}

/** Rejects, so that no result is saved, if somebody else interrupted or killed the process. */
export function runNode(args: readonly string[], cwd: string, { env, interruptsAt }: RunOptions = {}): Promise<Output> {
  return new Promise((resolve, reject) => {
    let wasInterrupted = false;
    const options = { cwd, env: { ...process.env, ...env }, maxBuffer: Number.POSITIVE_INFINITY };
    const child = execFile(process.execPath, args, options, (error, stdout, stderr) => {
      if (error !== null && !wasInterrupted && (typeof error.code !== 'number' || error.code === INTERRUPTED)) reject(error);
      else resolve({ stdout, stderr, wasInterrupted });
    });
    if (interruptsAt === undefined || child.stderr === null) return;
    createInterface({ input: child.stderr }).on('line', (line) => {
      if (!wasInterrupted && interruptsAt(line)) wasInterrupted = child.kill('SIGINT');
    });
  });
}
