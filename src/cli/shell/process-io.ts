/**
 * The main thread of the command line. It handles output streams that close early, and the progress line. The command
 * itself runs in another thread (supervision/command-thread.ts), so the main thread always responds quickly.
 */

import { exitCodes } from '../../base/core/index.ts';
import { run } from './main.ts';
import { CommandThread } from './supervision/command-thread.ts';

const REDRAW_MS = 100;
const PLAIN_LINE_MS = 10_000;
/** The exit code of a process ended by SIGPIPE. */
const READER_GONE = 141;
/** The progress on the terminal's last line. It disappears before any other output. */
export class ProgressLine {
  readonly #stream: Pick<NodeJS.WriteStream, 'isTTY' | 'columns' | 'write'>;
  readonly #now: () => number;
  #shown = false;
  #lastMs: number;

  constructor(stream: Pick<NodeJS.WriteStream, 'isTTY' | 'columns' | 'write'>, now: () => number = () => performance.now()) {
    this.#stream = stream;
    this.#now = now;
    this.#lastMs = now();
  }

  show(text: string): void {
    const terminal = this.#stream.isTTY === true;
    const nowMs = this.#now();
    if (nowMs - this.#lastMs < (terminal ? REDRAW_MS : PLAIN_LINE_MS)) return;
    this.#lastMs = nowMs;
    if (!terminal) {
      this.#stream.write(`${text}\n`);
      return;
    }
    this.#stream.write(`\r${text.slice(0, Math.max(20, (this.#stream.columns || 80) - 1))}\u001b[K`);
    this.#shown = true;
  }

  clear(): void {
    if (!this.#shown) return;
    this.#stream.write('\r\u001b[K');
    this.#shown = false;
  }
}

/** Ends quietly if the reader has gone away (`| head`). Reports output that cannot be written only once. */
function guard(stream: NodeJS.WriteStream): void {
  stream.on('error', (error: NodeJS.ErrnoException) => {
    if (error.code === 'EPIPE') process.exit(process.exitCode ?? READER_GONE);
    if (stream !== process.stderr) process.stderr.write(`LC_DISK_FULL: the output cannot be written (${error.code ?? error.message})\n`);
    process.exit(exitCodes.environment);
  });
}

const entryPoint = (): URL => new URL(`./worker${import.meta.url.endsWith('.ts') ? '.ts' : '.js'}`, import.meta.url);

const NARROWEST = 60;
const WIDEST = 200;

/** The width of the terminal. Without a terminal: COLUMNS, or 80. */
function terminalWidth(): number {
  const columns = process.stdout.columns ?? Number(process.env.COLUMNS);
  return columns > 0 ? Math.min(WIDEST, Math.max(NARROWEST, Math.floor(columns))) : 80;
}

const reportWidth = (): number => (process.stdout.isTTY ? terminalWidth() : Number.POSITIVE_INFINITY);

/** True for arguments that run no command. They do not need a second thread. */
function isShort([name, ...rest]: readonly string[]): boolean {
  return name === undefined || ['--version', '-v', '--help', '-h'].includes(name) || (name === 'help' && rest.length === 0);
}

async function answer(args: readonly string[]): Promise<void> {
  const line = (stream: NodeJS.WriteStream) => (text: string) => void stream.write(`${text}\n`);
  const io = {
    out: line(process.stdout),
    err: line(process.stderr),
    progress: () => undefined,
    signal: { aborted: false },
    interruption: new AbortController().signal,
    breathe: () => undefined,
    nowMs: () => performance.now(),
    environment: process.env,
    width: terminalWidth(),
    reportWidth: reportWidth(),
  };
  process.exitCode = await run(args, io);
}

/** Runs the process; `bin/lightcone.js` calls this function. `entry` is the script of the second thread. */
export function main(args: readonly string[], entry: URL = entryPoint()): Promise<void> {
  const { stdout, stderr } = process;
  // The store outlives its log: a reader that has gone, or a full disk, loses only the lines.
  for (const stream of [stdout, stderr]) {
    if (args[0] === 'up') stream.on('error', () => {});
    else guard(stream);
  }
  if (isShort(args)) return answer(args);
  const line = new ProgressLine(stderr);
  const writerOf = (stream: NodeJS.WriteStream) => (text: string) => {
    line.clear();
    stream.write(`${text}\n`);
  };
  const terminal = { out: writerOf(stdout), err: writerOf(stderr), line };
  return new CommandThread(entry, { args, width: terminalWidth(), reportWidth: reportWidth() }, terminal).exited;
}
