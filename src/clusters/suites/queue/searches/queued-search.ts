/**
 * The asking machine's side of a search. It keeps a few tasks in the queue for each slot of the workers, and no more, so
 * it leaves little behind if it is killed. Its thread is often blocked by runs of its own, so it has no timers: all
 * happens in `exchange`. Whatever a server has lost is published again.
 */
import { randomBytes } from 'node:crypto';
import { LightconeError } from '../../../../base/core/index.ts';
import { nextResult, PartCollector, publishInParts, resultsOf } from '../large-messages.ts';
import { type QueueAddress, withoutSecrets } from '../queue-address.ts';
import { makeConsumer, makeStreams, openQueue, type Queue, RESULTS, RUNS, subjectsOf, WORKERS } from '../queue-streams.ts';
import { MOST_BYTES } from '../run-files.ts';
import { PresentWorkers } from '../worker-presence.ts';
import {
  aboutOf,
  aliveSubject,
  isDescribed,
  newSearchId,
  offerOf,
  orderSubject,
  ordersOf,
  type Report,
  readReport,
  removeSearch,
  type TaskAnswer,
} from './search-messages.ts';

export interface QueuedSearchOptions {
  readonly address: QueueAddress;
  /** The path of the program, as the workers were given it. */
  readonly program: string;
  readonly nowMs: () => number;
  /** Called when a worker joins the search or refuses it. */
  readonly onNotice: (text: string) => void;
}

/** Each slot has tasks to go on with while this machine is busy. */
const TASKS_PER_SLOT = 4;
/** The server's default for unacknowledged messages of a consumer. */
const MOST_OPEN = 1000;
const LOOK_MS = 50;
const AUDIT_MS = 5000;
/** The server removes the consumer of a killed search after this time. */
const CONSUMER_KEPT_MS = 3_600_000;

/** `missed`: the task was not in the queue at the last audit, but its answer may still have been on its way. */
type TaskState = 'unsent' | 'sent' | 'missed';

export class QueuedSearch {
  readonly id: string;
  readonly #options: QueuedSearchOptions;
  readonly #queue: Queue;
  readonly #present: PresentWorkers;
  readonly #open = new Map<string, TaskState>();
  readonly #parts = new PartCollector();
  /** The latest proof of each worker. */
  readonly #proofs = new Map<string, Report>();
  #description: Uint8Array | null = null;
  #nextSeq = 1;
  #auditedMs = Number.NEGATIVE_INFINITY;
  #queueError: string | null = null;

  private constructor(options: QueuedSearchOptions, queue: Queue) {
    this.id = newSearchId(options.program);
    this.#options = options;
    this.#queue = queue;
    this.#present = new PresentWorkers(queue.connection.subscribe(WORKERS), options.nowMs);
    queue.connection.subscribe(aliveSubject(this.id), { callback: (error, message) => void (error ?? message.respond()) });
  }

  /** Throws LC_ENVIRONMENT if the queue cannot be reached or used. */
  static async open(options: QueuedSearchOptions): Promise<QueuedSearch> {
    return new QueuedSearch(options, await openQueue(options.address, `lightcone simulate ${options.program}`));
  }

  /** Call it before the first task. Throws LC_USAGE. */
  describe(description: Uint8Array): void {
    if (description.length > MOST_BYTES)
      throw new LightconeError('LC_USAGE', 'the project has too many files for --queue: name those that no run reads in .lightconeignore');
    this.#description = description;
  }

  get #workers(): readonly string[] {
    return this.#present.able(offerOf(this.#options.program));
  }

  /** Why no task can be done at the moment. Null if a worker may be doing some. */
  get obstacle(): string | null {
    if (this.#queueError !== null) return `the queue does not answer (${this.#queueError})`;
    const refusals = this.#workers.map((worker) => this.#proofs.get(worker));
    if (refusals.some((proof) => proof?.kind !== 'refused')) return null;
    const [refusal] = refusals;
    if (refusal === undefined) return `no worker may run ${this.#options.program}`;
    return `no worker has the same code and servers (${refusal.worker}: ${refusal.reason})`;
  }

  /** The number of present workers that have given their proof. */
  get joined(): number {
    return this.#workers.filter((worker) => this.#proofs.get(worker)?.kind === 'joined').length;
  }

  get hasRoom(): boolean {
    return this.#open.size < Math.min(MOST_OPEN, TASKS_PER_SLOT * Math.max(1, this.#present.slots(offerOf(this.#options.program))));
  }

  add(task: string): void {
    this.#open.set(task, 'unsent');
  }

  /** Publishes new tasks, and passes on the first answer to each. Waits a moment if there are none. */
  async exchange(onAnswer: (answer: TaskAnswer) => void): Promise<void> {
    const firstSeq = this.#nextSeq;
    try {
      // After an error, the server may have come back without its streams.
      if (this.#queueError !== null || this.#auditedMs < 0) await this.#restore();
      await this.#publishTasks();
      await this.#readAnswers(onAnswer);
      if (this.#options.nowMs() - this.#auditedMs > AUDIT_MS) await this.#audit();
      this.#queueError = null;
    } catch (error) {
      this.#queueError = withoutSecrets(error, this.#options.address);
    }
    if (this.#nextSeq <= firstSeq) await new Promise((resolve) => setTimeout(resolve, LOOK_MS));
  }

  async close(): Promise<void> {
    // Without a queue, this would only wait. Workers remove the search, or else it expires.
    if (this.#queueError === null) await removeSearch(this.#queue, this.id).catch(() => undefined);
    await this.#queue.connection.close();
  }

  async #restore(): Promise<void> {
    const queue = this.#queue;
    await makeStreams(queue.manager);
    await makeConsumer(queue.manager, this.id, CONSUMER_KEPT_MS);
    if (this.#description === null || (await isDescribed(queue, this.id))) return;
    const attempt = randomBytes(6).toString('hex');
    await publishInParts(queue, {
      owner: aboutOf(this.id),
      name: 'search',
      attempt,
      content: this.#description,
      last: '',
      lastId: attempt,
    });
  }

  async #publishTasks(): Promise<void> {
    for (const [task, state] of this.#open) {
      if (state !== 'unsent') continue;
      await this.#queue.streams.publish(orderSubject(this.id, task));
      this.#open.set(task, 'sent');
    }
  }

  async #readAnswers(onAnswer: (answer: TaskAnswer) => void): Promise<void> {
    for (;;) {
      const message = await nextResult(this.#queue, this.id, this.#nextSeq);
      if (message === null) return;
      this.#nextSeq = message.seq + 1;
      const joined = this.#parts.take(message.subject, message.data);
      const report = joined && readReport(joined.last);
      if (joined === null || report === null) continue;
      const { name: task, content } = joined;
      const { kind } = report;
      if (kind === 'joined' || kind === 'refused') this.#noteProof(report);
      else if (this.#open.delete(task)) onAnswer({ ...report, kind, task, content });
    }
  }

  #noteProof(proof: Report): void {
    const { kind, worker, reason } = proof;
    const earlier = this.#proofs.get(worker);
    this.#proofs.set(worker, proof);
    if (earlier?.kind === kind && earlier.reason === reason) return;
    this.#options.onNotice(kind === 'joined' ? `worker ${worker} has joined` : `worker ${worker} takes no part: ${reason}`);
  }

  async #audit(): Promise<void> {
    const { manager } = this.#queue;
    await this.#restore();
    if (this.#nextSeq > 1) await manager.streams.purge(RESULTS, { filter: resultsOf(this.id), seq: this.#nextSeq });
    // What was read is gone now, and a stream that was made anew counts from 1 again.
    this.#nextSeq = 1;
    const queued = await subjectsOf(manager, RUNS, ordersOf(this.id));
    for (const [task, state] of this.#open)
      this.#open.set(task, queued.has(orderSubject(this.id, task)) ? 'sent' : state === 'sent' ? 'missed' : 'unsent');
    this.#auditedMs = this.#options.nowMs();
  }
}
