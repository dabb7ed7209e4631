/** The main thread's side of the command's thread: it passes on the output, and ends the command with the right report and exit code. */
import { fstatSync } from 'node:fs';
import { SHARE_ENV, Worker } from 'node:worker_threads';
import { errorKinds, exitCodes } from '../../../base/core/index.ts';
import { setLimitTimer } from '../duration.ts';
import { errorField, printsJsonErrors } from '../failure.ts';
import type { Io, PendingReport } from '../verb.ts';
import type { WorkerMessage, WorkerStart } from '../worker-io.ts';
import { deliverReport } from './handover.ts';
import { heapLimitsOf } from './heap-limits.ts';
import { GRACE_MS, Interruption } from './interruption.ts';
import { watchRuns } from './stuck-runs.ts';

/** Signals that end the process by default. While a report is pending, they deliver it first. */
const ENDING_SIGNALS = ['SIGTERM', 'SIGHUP'] as const;
/** How long the other thread may go on after the command has ended. */
const LEFTOVER_MS = 1000;

/**
 * Ends the process by a signal. `process.exit` would wait for a thread, which may be blocked for ever (by opening a pipe
 * without a writer).
 */
function endNow(signal: NodeJS.Signals): void {
  process.removeAllListeners(signal);
  process.kill(process.pid, signal);
}

/** Reads standard input in the main thread. A blocking read in the other thread could not be interrupted. */
function passInput(worker: Worker, fail: (text: string, code: number) => void): void {
  const { stdin } = process;
  if (fstatSync(0).isDirectory()) return fail('LC_FILE: standard input cannot be read: it is a folder', errorKinds.LC_FILE.exit);
  stdin.on('error', ({ code, message }: NodeJS.ErrnoException) => {
    fail(`LC_FILE: standard input cannot be read: ${code ?? message}`, errorKinds.LC_FILE.exit);
  });
  if (worker.stdin !== null) stdin.pipe(worker.stdin);
}

/** The reason why the command's thread ended unexpectedly: a lack of memory, or a bug in Lightcone. */
function failure(error: Error & { readonly code?: string }, hasReport: boolean): readonly [text: string, exit: number] {
  const code = error.code === 'ERR_WORKER_OUT_OF_MEMORY' ? 'LC_MEMORY' : 'LC_BUG';
  const said = code === 'LC_MEMORY' ? `memory ran out${hasReport ? '' : ' before anything was decided'}` : error.message.split('\n')[0];
  return [`${code}: ${said} (${errorKinds[code].advice})`, errorKinds[code].exit];
}

/** In a thread, `process.exit` ends only that thread. So does a promise that nothing is left to settle. */
function endedEarly(code: number, hasReport: boolean): readonly [text: string, exit: number] {
  const why = `a file of yours called process.exit, or waits for a promise that never settles (code ${code})`;
  return [
    `LC_NO_VERDICT: the command ended ${hasReport ? 'early' : 'without a result'}, because ${why}: ${errorKinds.LC_NO_VERDICT.advice}`,
    errorKinds.LC_NO_VERDICT.exit,
  ];
}

/** Commands that take SIGTERM as Ctrl-C: those that run as services, and those that act on the user's cluster. */
const services: ReadonlySet<string> = new Set(['watch', 'up', 'gossip', 'validate', 'recover']);

interface Terminal extends Pick<Io, 'out' | 'err'> {
  readonly line: { show(text: string): void; showPhase(text: string): void; clear(): void; stop(): void };
}

export class CommandThread {
  readonly exited: Promise<void>;
  readonly #terminal: Terminal;
  readonly #worker: Worker;
  readonly #flag = new SharedArrayBuffer(4);
  readonly #interruptingSignals: readonly string[];
  readonly #readsInput: boolean;
  readonly #isJson: boolean;
  readonly #interruption = new Interruption({
    onFirst: () => this.#askToStop(),
    onSecond: () => (this.#report === null && !this.#isOver ? this.#endBy('SIGINT') : this.#abandon(null, exitCodes.interrupted)),
    onSilence: () => this.#abandon(...this.#watch.describeSilence()),
  });
  readonly #watch = watchRuns({
    isInterrupted: () => this.#interruption.isAsked,
    hasReport: () => this.#report !== null,
    onProgress: () => this.#interruption.noteProgress(),
    onStuck: (text, code) => this.#abandon(text, code),
  });
  #report: PendingReport | null = null;
  #error: Error | null = null;
  #isOver = false;
  #hasFailed = false;
  /** With `--json`, until the command has printed its document. */
  #owesDocument: boolean;

  constructor(entry: URL, start: Omit<WorkerStart, 'flag'>, terminal: Terminal) {
    const { args } = start;
    const [name = ''] = args;
    this.#terminal = terminal;
    this.#isJson = printsJsonErrors(args);
    this.#owesDocument = this.#isJson;
    this.#readsInput = args.some((word) => word === '-' || word === '--history=-') || (name === 'plan' && args[1] === 'init');
    this.#interruptingSignals = services.has(name) ? ['SIGINT', 'SIGTERM'] : ['SIGINT'];
    for (const signal of this.#interruptingSignals) process.on(signal, this.#interruption.interrupt);
    if (this.#isJson) for (const signal of ENDING_SIGNALS) process.once(signal, this.#onSignalWithJson);
    // The files are written even if the reader of the output has gone.
    process.once('exit', () => this.#deliverReport());
    const workerData: WorkerStart = { ...start, flag: this.#flag };
    // The time zone of simulated services is one of the environment.
    const options = { workerData, stdin: true, stdout: this.#isJson, env: SHARE_ENV, resourceLimits: heapLimitsOf(name) } as const;
    this.#worker = new Worker(entry, options);
    // Output of the user's definition must not be appended to the progress line, or precede the JSON document.
    for (const stream of [this.#worker.stdout, this.#worker.stderr]) stream.prependListener('data', () => terminal.line.clear());
    if (this.#isJson) this.#worker.stdout.pipe(process.stderr);
    this.#worker.on('message', (message: WorkerMessage) => this.#receive(message));
    // Messages may be on their way until the thread has exited, so its error waits for that.
    this.#worker.on('error', (error) => {
      this.#error = error;
    });
    this.exited = new Promise<number>((resolve) => this.#worker.once('exit', resolve)).then((code) => this.#noteExit(code));
    if (this.#readsInput) passInput(this.#worker, (text, code) => this.#fail(text, code));
  }

  #receive(message: WorkerMessage): void {
    // A thread that was given up must not add to the report that was delivered for it.
    if (this.#hasFailed) return;
    this.#interruption.noteProgress();
    if (message.kind === 'out') this.#owesDocument = false;
    if (message.kind === 'exit' && message.code !== exitCodes.pass)
      this.#printErrorDocument('the command has ended without a result: see standard error', message.code);
    if (message.kind === 'exit') this.#end(message.code);
    else if (message.kind === 'report') this.#keepReport(message.report);
    else if (message.kind === 'limit') this.#endAfter(message.limitMs);
    else if (message.kind === 'progress') this.#terminal.line.show(message.text);
    else if (message.kind === 'phase') this.#terminal.line.showPhase(message.text);
    else this.#terminal[message.kind](message.text);
  }

  #endAfter(limitMs: number): void {
    const text = `ended by the time limit of ${limitMs / 1000} s, in a step that could not be stopped`;
    setLimitTimer(Math.max(0, limitMs - performance.now()) + GRACE_MS, () => this.#abandon(text, exitCodes.unknown));
  }

  #noteExit(code: number): void {
    const hasReport = this.#report !== null;
    // An error after the end of the command does not hide its violation.
    if (this.#error !== null && process.exitCode !== exitCodes.violation) this.#fail(...failure(this.#error, hasReport));
    else if (!this.#isOver) this.#fail(...endedEarly(code, hasReport));
  }

  #askToStop(): void {
    Atomics.store(new Int32Array(this.#flag), 0, 1);
    this.#worker.postMessage('interrupted');
    if (this.#report !== null) this.#terminal.err('interrupted: explaining the findings; a second Ctrl-C reports them as they are');
  }

  readonly #onEndingSignal = (signal: NodeJS.Signals): void => this.#abandon(`ended by ${signal}`, exitCodes.interrupted);

  /** A pending report has its own listener. */
  readonly #onSignalWithJson = (signal: NodeJS.Signals): void => {
    if (process.listenerCount(signal) === 0) this.#endBy(signal);
  };

  #endBy(signal: NodeJS.Signals): void {
    this.#printErrorDocument(`ended by ${signal}`, exitCodes.interrupted);
    endNow(signal);
  }

  #keepReport(report: PendingReport | null): void {
    // The listeners stay while one report replaces another, so that no signal falls between them.
    if (this.#report === null && report !== null) for (const signal of ENDING_SIGNALS) process.on(signal, this.#onEndingSignal);
    if (report === null) for (const signal of ENDING_SIGNALS) process.off(signal, this.#onEndingSignal);
    this.#report = report;
  }

  /** Returns the exit code of the report, or null if there is none. */
  #deliverReport(): number | null {
    const code = this.#report && deliverReport(this.#report, this.#terminal, this.#isJson);
    this.#report = null;
    return code;
  }

  #end(code: number): void {
    this.#isOver = true;
    this.#watch.stop();
    this.#terminal.line.stop();
    process.exitCode = this.#deliverReport() ?? code;
    if (this.#readsInput) process.stdin.destroy();
    // What a user's module left behind, such as a timer, keeps nobody waiting for long. Until then, a late signal changes no exit code.
    setTimeout(() => {
      for (const signal of this.#interruptingSignals) process.off(signal, this.#interruption.interrupt);
      this.#keepReport(null);
      void this.#worker.terminate();
    }, LEFTOVER_MS).unref();
  }

  #printErrorDocument(text: string, exit: number): void {
    if (!this.#owesDocument || this.#isOver || this.#report !== null) return;
    this.#owesDocument = false;
    const [, code = exit === exitCodes.interrupted ? 'LC_INTERRUPTED' : 'LC_NO_VERDICT', message = text] =
      /^(LC_\w+): (.*)/s.exec(text) ?? [];
    this.#terminal.out(JSON.stringify(errorField({ code, message }), null, 2));
  }

  #fail(text: string | null, code: number): void {
    this.#hasFailed = true;
    if (text !== null) this.#terminal.err(text);
    this.#printErrorDocument(text ?? 'interrupted', code);
    this.#end(code);
    void this.#worker.terminate();
  }

  /** Ends a command that is still at work. */
  #abandon(text: string | null, code: number): void {
    if (this.#isOver) return;
    this.#fail(text, code);
    // Native code that loops, such as a query of SQLite, cannot be terminated. A slow reader still gets the whole report.
    const timer = setTimeout(() => process.stdout.write('', () => endNow('SIGINT')), GRACE_MS).unref();
    void this.exited.then(() => clearTimeout(timer));
  }
}
