/**
 * The main thread of the command line. It handles output streams that close early, and the progress line. The command
 * itself runs in another thread (supervision/command-thread.ts), so the main thread always responds quickly.
 */

import { exitCodes } from '../../base/core/index.ts';
import { run } from './main.ts';
import { CommandThread } from './supervision/command-thread.ts';

const REDRAW_MS = 100;
const PLAIN_LINE_MS = 10_000;
/** The phase is shown after this much silence. 8 s leaves a busy machine some margin below the promised 10 s. */
const SILENCE_MS = { terminal: 500, plain: 8000 };
/** The exit code of a process ended by SIGPIPE. */
const READER_GONE = 141;
/** The progress on the terminal's last line. It disappears before any other output. */
export class ProgressLine {
  readonly #stream: Pick<NodeJS.WriteStream, 'isTTY' | 'columns' | 'write'>;
  readonly #now: () => number;
  #shown = false;
  #lastMs: number;
  #outputMs = 0;
  #phase = { text: '', startMs: 0 };
  #timer: NodeJS.Timeout | undefined;

  constructor(stream: Pick<NodeJS.WriteStream, 'isTTY' | 'columns' | 'write'>, now: () => number = () => performance.now()) {
    this.#stream = stream;
    this.#now = now;
    this.#lastMs = now();
  }

  show(text: string): void {
    if (this.#now() - this.#lastMs >= (this.#stream.isTTY ? REDRAW_MS : PLAIN_LINE_MS)) this.#draw(text);
  }

  /** Keeps showing the phase and its duration whenever nothing else is printed, until the next phase or `stop`. */
  showPhase(text: string): void {
    if (text !== this.#phase.text) this.#phase = { text, startMs: this.#now() };
    this.#timer ??= setInterval(() => {
      if (this.#now() - this.#outputMs < (this.#stream.isTTY ? SILENCE_MS.terminal : SILENCE_MS.plain)) return;
      this.#draw(this.#phase.text, ` (${Math.floor((this.#now() - this.#phase.startMs) / 1000)} s)`);
    }, REDRAW_MS).unref();
  }

  #draw(text: string, suffix = ''): void {
    const width = Math.max(20, (this.#stream.columns || 80) - 1);
    this.#shown = this.#stream.isTTY === true;
    this.#stream.write(this.#shown ? `\r${text.slice(0, width - suffix.length)}${suffix}\u001b[K` : `${text}${suffix}\n`);
    [this.#lastMs, this.#outputMs] = [this.#now(), this.#now()];
  }

  stop(): void {
    clearInterval(this.#timer);
    this.clear();
  }

  /** Call this before any other output. */
  clear(): void {
    this.#outputMs = this.#now();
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
