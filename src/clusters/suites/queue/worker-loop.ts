/**
 * What a worker does for every kind of work. It takes an order, reports regularly that it is busy, sends the result, and
 * only then acknowledges the order. If the worker dies earlier, another worker takes the order.
 */
import type { JsMsg } from '@nats-io/jetstream';
import { type QueueAddress, withoutSecrets } from './queue-address.ts';
import { BEAT_MS, openQueue, type Queue, RUNS, subjectsOf } from './queue-streams.ts';
import { showPresence } from './worker-presence.ts';

export interface WorkerSettings {
  readonly address: QueueAddress;
  /** The number of parallel runs. */
  readonly slots: number;
  /** Host and process of the worker, shown in results. */
  readonly worker: string;
  readonly stopped: () => boolean;
  readonly nowMs: () => number;
  readonly log: (text: string) => void;
  /** The worker ends after this many milliseconds without work. Default: it never ends. */
  readonly idleMs?: number;
}

export interface Job {
  readonly message: JsMsg;
  /** `done`: the result is stored. `dropped`: nobody needs a result. `returned`: the order goes back into the queue. */
  carryOut(): Promise<'done' | 'dropped' | 'returned'>;
}

/** Takes the next order for a slot. `subjects` are those of all orders in the queue. */
export type NextJob = (subjects: readonly string[], slot: number) => Promise<Job | null>;

export interface WorkKind {
  /** What the worker offers in its signs of presence. */
  readonly offers: readonly string[];
  open(queue: Queue, settings: WorkerSettings): Promise<NextJob>;
}

const IDLE_LOOK_MS = 500;
/** The shortest time that the server allows a client to wait for a message. */
const PULL_MS = 1000;
const AGAIN_MS = 1000;

const pause = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms));

export async function pullOrder({ streams }: Queue, consumer: string): Promise<JsMsg | null> {
  return await (await streams.consumers.get(RUNS, consumer)).next({ expires: PULL_MS });
}

/** Retries until the server has stored the result. If the process ends first, the order is carried out again. */
export async function sendUntilStored({ address, log, stopped }: WorkerSettings, name: string, send: () => Promise<void>): Promise<void> {
  for (;;) {
    try {
      return await send();
    } catch (error) {
      log(`the result of ${name} cannot be sent: ${withoutSecrets(error, address)}; trying again`);
      if (stopped()) throw error;
      await pause(AGAIN_MS);
    }
  }
}

/**
 * Resolves with the number of completed orders when the worker is stopped, or idle for long enough. Throws LC_ENVIRONMENT
 * if the queue cannot be used.
 */
export async function runWorker(settings: WorkerSettings, kinds: readonly WorkKind[]): Promise<number> {
  const queue = await openQueue(settings.address, `lightcone worker ${settings.worker}`);
  const sources: NextJob[] = [];
  const worker = new Worker(settings, queue, sources);
  const systems = kinds.flatMap(({ offers }) => offers);
  const hide = showPresence(queue.connection, () => ({ worker: settings.worker, slots: settings.slots, busy: worker.busy, systems }));
  try {
    for (const kind of kinds) sources.push(await kind.open(queue, settings));
    await Promise.all(Array.from({ length: settings.slots }, (_, slot) => worker.work(slot)));
    return worker.done;
  } finally {
    hide();
    await queue.connection.close();
  }
}

class Worker {
  readonly #settings: WorkerSettings;
  readonly #queue: Queue;
  readonly #sources: NextJob[];
  done = 0;
  busy = 0;
  #lastMs: number;
  #reachable = true;

  constructor(settings: WorkerSettings, queue: Queue, sources: NextJob[]) {
    this.#settings = settings;
    this.#queue = queue;
    this.#sources = sources;
    this.#lastMs = settings.nowMs();
  }

  async work(slot: number): Promise<void> {
    const { address, log, stopped } = this.#settings;
    while (!stopped()) {
      try {
        const job = await this.#next(slot);
        if (!this.#reachable) log('the queue answers again');
        this.#reachable = true;
        if (job !== null) await this.#handle(job);
        else if (this.#idleForLong) return;
        else await pause(IDLE_LOOK_MS);
      } catch (error) {
        if (this.#reachable) log(`the queue does not answer: ${withoutSecrets(error, address)}; trying again`);
        this.#reachable = false;
        if (this.#idleForLong) return;
        await pause(AGAIN_MS);
      }
    }
  }

  get #idleForLong(): boolean {
    const { idleMs, nowMs } = this.#settings;
    return idleMs !== undefined && this.busy === 0 && nowMs() - this.#lastMs > idleMs;
  }

  /** The kinds of work take turns. */
  async #next(slot: number): Promise<Job | null> {
    const subjects = [...(await subjectsOf(this.#queue.manager, RUNS, 'lightcone.runs.>')).keys()];
    for (const source of [...this.#sources]) {
      const job = await source(subjects, slot);
      if (job === null) continue;
      this.#sources.push(...this.#sources.splice(this.#sources.indexOf(source), 1));
      return job;
    }
    return null;
  }

  async #handle({ message, carryOut }: Job): Promise<void> {
    const beat = setInterval(() => message.working(), BEAT_MS);
    this.busy++;
    try {
      const end = await carryOut();
      if (end === 'done') {
        await message.ackAck();
        this.done++;
        return;
      }
      if (end === 'dropped') message.term();
      else message.nak();
      // The connection may be closed next.
      await this.#queue.connection.flush();
    } finally {
      clearInterval(beat);
      this.busy--;
      this.#lastMs = this.#settings.nowMs();
    }
  }
}
