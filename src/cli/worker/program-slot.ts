/** One slot of a worker for one program. It keeps a process warm between tasks and searches, and replaces it when that ends. */
import { type ChildProcess, spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import type { Duplex } from 'node:stream';
import type { DescribedSearch, ProgramSlot, TaskEnd } from '../../clusters/suites/index.ts';
import { CHANNEL, PROGRAM_VARIABLE, type ProcessReply, type ProcessRequest } from './program-process.ts';
import { commandScript, environmentOfChild } from './run-process.ts';

type Reply = ProcessReply | { readonly kind: 'ended'; readonly reason: string; readonly isLast: true };

const LOOK_MS = 100;
/** An idle process gives its memory back after this time. */
const WARM_MS = 10 * 60_000;
const KEPT_ERRORS = 4000;
const STALE = 'a file of the project changed while it ran';

/** Only Lightcone's own sentence is passed on. Other output may hold a secret that only the process could redact. */
function replyOfEnd(code: number | null, signal: string | null, errors: string): Reply {
  const [stuck] = /(?<=^LC_STUCK: )seed \d+ made no progress for [\d.]+ s/m.exec(errors) ?? [];
  if (stuck !== undefined) return { kind: 'stuck', reason: `LC_STUCK: ${stuck.replace(/^seed \d+/, 'a run')}`, isLast: true };
  const cause = /^LC_[A-Z_]+(?=: )/m.exec(errors)?.[0] ?? signal ?? `exit code ${code}`;
  return { kind: 'ended', reason: `its process ended with ${cause}`, isLast: true };
}

class ProgramProcess {
  /** The searches that it has joined. */
  readonly joined = new Set<string>();
  readonly ended: Promise<Reply>;
  isOver = false;
  readonly #child: ChildProcess;
  readonly #channel: Duplex;
  #settle: (reply: Reply) => void = () => undefined;

  constructor(file: string) {
    // In a group of its own: the terminal's Ctrl-C goes to the worker, which passes it on once.
    this.#child = spawn(process.execPath, [commandScript(), 'worker'], {
      stdio: ['ignore', 'ignore', 'pipe', 'pipe'],
      env: { ...environmentOfChild(), [PROGRAM_VARIABLE]: file },
      detached: true,
    });
    let errors = '';
    this.#child.stderr?.on('data', (piece: Buffer) => {
      errors = (errors + piece).slice(-KEPT_ERRORS);
    });
    this.#channel = (this.#child.stdio[CHANNEL] as Duplex).on('error', () => undefined);
    createInterface({ input: this.#channel })
      .on('line', (line) => this.#settle(JSON.parse(line) as ProcessReply))
      .on('error', () => undefined);
    this.ended = new Promise<Reply>((resolve) => {
      this.#child.on('error', ({ message }) => resolve({ kind: 'ended', reason: `its process did not start: ${message}`, isLast: true }));
      this.#child.on('close', (code, signal) => resolve(replyOfEnd(code, signal, errors)));
    });
    void this.ended.then((reply) => {
      this.isOver = true;
      this.#settle(reply);
    });
  }

  ask(request: ProcessRequest): Promise<Reply> {
    this.#channel.write(`${JSON.stringify(request)}\n`);
    return new Promise((resolve) => {
      this.#settle = resolve;
    });
  }

  /** An idle process ends at once. Like any command, a busy one has some seconds after the signal. */
  async end(isBusy: boolean): Promise<void> {
    this.isOver = true;
    this.#channel.end();
    if (isBusy) this.#child.kill('SIGINT');
    await this.ended;
  }
}

export class WarmSlot implements ProgramSlot {
  readonly #file: string;
  readonly #stopped: () => boolean;
  #process: ProgramProcess | null = null;
  #cooling: NodeJS.Timeout | undefined;

  constructor(file: string, stopped: () => boolean) {
    this.#file = file;
    this.#stopped = stopped;
  }

  async prove(search: DescribedSearch): Promise<string | null> {
    if (this.#process?.isOver === false && this.#process.joined.has(search.id)) return null;
    const isWarm = this.#process?.isOver === false;
    const first = await this.#ask(search, null);
    const reply = first.kind === 'stale' || (first.kind === 'ended' && isWarm) ? await this.#ask(search, null) : first;
    if (reply.kind !== 'proof') return 'reason' in reply ? reply.reason : `${STALE}: name files that no run reads in .lightconeignore`;
    if (reply.difference === null) this.#process?.joined.add(search.id);
    return reply.difference;
  }

  async run(search: DescribedSearch, task: string): Promise<TaskEnd> {
    const reply = await this.#ask(search, task);
    if (reply.kind === 'result') return { kind: 'result', content: Buffer.from(reply.content, 'base64') };
    if (!('reason' in reply)) return { kind: 'returned', reason: STALE };
    return { kind: ({ error: 'error', stuck: 'abandoned', ended: 'returned' } as const)[reply.kind], reason: reply.reason };
  }

  async close(): Promise<void> {
    clearTimeout(this.#cooling);
    await this.#process?.end(false);
  }

  async #ask({ id, description }: DescribedSearch, task: string | null): Promise<Reply> {
    clearTimeout(this.#cooling);
    const child = this.#process?.isOver === false ? this.#process : new ProgramProcess(this.#file);
    this.#process = child;
    const looking = setInterval(() => void (this.#stopped() && !child.isOver && child.end(true)), LOOK_MS);
    const reply = await child.ask({ search: id, description: Buffer.from(description).toString('base64'), task });
    clearInterval(looking);
    if (reply.isLast) await child.end(false);
    else this.#cooling = setTimeout(() => void child.end(false), WARM_MS).unref();
    return reply;
  }
}
