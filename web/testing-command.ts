/** Runs the command line in a process of its own, for tests of the pages that it writes or serves. */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';

const bin = fileURLToPath(new URL('../bin/lightcone.js', import.meta.url));

export interface StartedCommand {
  readonly child: ChildProcess;
  /** Standard output so far. */
  out(): string;
  readonly ended: Promise<{ readonly code: number | null; readonly out: string; readonly err: string }>;
}

/** `command` is split at its spaces. */
export function startCommand(command: string, cwd: string): StartedCommand {
  const child = spawn(process.execPath, [bin, ...command.split(' ')], { cwd, stdio: ['ignore', 'pipe', 'pipe'] });
  const printed = { out: '', err: '' };
  child.stdout.setEncoding('utf8').on('data', (text: string) => {
    printed.out += text;
  });
  child.stderr.setEncoding('utf8').on('data', (text: string) => {
    printed.err += text;
  });
  return { child, out: () => printed.out, ended: once(child, 'close').then(() => ({ code: child.exitCode, ...printed })) };
}
