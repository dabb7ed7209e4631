/**
 * The campaign's side of the queue: it publishes runs and accepts results from any worker. Runs that are no longer in
 * the queue, because a server lost its disk, are published again. Results that arrived while no campaign was listening
 * are accepted first.
 */
import { randomBytes } from 'node:crypto';
import { dirname } from 'node:path';
import { checkFields, LightconeError, type OptionFields } from '../../../base/core/index.ts';
import type { Launcher, RunRequest } from '../campaign/campaign.ts';
import type { RunOutcome } from '../campaign/run-outcome.ts';
import { nextResult, resultsOf } from './large-messages.ts';
import { type QueueAddress, withoutSecrets } from './queue-address.ts';
import { makeConsumer, openQueue, type Queue, RESULTS, RUNS, runSubject, subjectsOf, token, WORKERS } from './queue-streams.ts';
import type { RunOrder } from './run-order.ts';
import { type ArrivedResult, ResultCollector } from './run-result.ts';
import { PresentWorkers } from './worker-presence.ts';

export interface QueueLauncherOptions {
  readonly address: QueueAddress;
  /** The fields that all orders of this campaign share. */
  readonly orders: Pick<RunOrder, 'lightcone' | 'campaign' | 'system' | 'module' | 'budget'>;
  /** The system's token in NATS subjects. */
  readonly systemToken: string;
  /** Names of the runs that are already written down. */
  readonly done: readonly string[];
  readonly stopped: () => boolean;
  readonly nowMs: () => number;
}

const LAUNCHER_FIELDS: OptionFields<QueueLauncherOptions> = {
  address: 'refuse',
  orders: 'refuse',
  systemToken: 'refuse',
  done: 'refuse',
  stopped: 'refuse',
  nowMs: 'refuse',
};

/** The maximum number of runs in the queue. It exceeds what all workers together carry out at once. */
const MOST_ASKED = 1000;
const LOOK_MS = 200;
/** The interval at which the launcher checks that the expected runs are still in the queue. */
const AUDIT_MS = 15_000;
const interrupted: RunOutcome = { verdict: 'unknown', said: 'interrupted', broken: [], figures: {}, tookMs: 0 };

interface Awaited {
  readonly file: string;
  readonly order: RunOrder;
  readonly settle: (outcome: RunOutcome) => void;
  /** The run was not in the queue at the last check. */
  missing: boolean;
}

export class QueueLauncher implements Launcher {
  readonly slots = MOST_ASKED;
  readonly remote = true;
  readonly #options: QueueLauncherOptions;
  readonly #queue: Queue;
  readonly #session = randomBytes(6).toString('hex');
  readonly #awaited = new Map<string, Awaited>();
  /** Runs whose result was accepted. Further results for them are ignored. */
  readonly #known: Set<string>;
  /** Results that arrived before the campaign asked for their runs. */
  readonly #early = new Map<string, ArrivedResult>();
  readonly #collector = new ResultCollector();
  readonly #workers: PresentWorkers;
  readonly #timers: NodeJS.Timeout[] = [];
  #closed = false;

  private constructor(options: QueueLauncherOptions, queue: Queue) {
    this.#options = options;
    this.#known = new Set(options.done);
    this.#queue = queue;
    this.#workers = new PresentWorkers(queue.connection.subscribe(WORKERS), options.nowMs);
  }

  /** Throws LC_ENVIRONMENT if the queue cannot be reached or used. */
  static async open(options: QueueLauncherOptions): Promise<QueueLauncher> {
    checkFields('QueueLauncher.open', options, LAUNCHER_FIELDS);
    const queue = await openQueue(options.address, `lightcone campaign ${options.orders.campaign}`);
    const launcher = new QueueLauncher(options, queue);
    await makeConsumer(queue.manager, options.systemToken);
    await launcher.#listen().catch(async (error) => {
      await launcher.close(false);
      const said = withoutSecrets(error, options.address);
      throw new LightconeError('LC_ENVIRONMENT', `the results of the queue at ${options.address.shown} cannot be read: ${said}`, {});
    });
    return launcher;
  }

  /** Describes the active workers, or what the campaign is waiting for. */
  get workersInWords(): string {
    const able = this.#workers.able(this.#options.orders.system);
    if (able.length > 0) return `${able.length} ${able.length === 1 ? 'worker' : 'workers'}`;
    return `waiting for a worker that may run ${this.#options.orders.system}`;
  }

  get hasWorkers(): boolean {
    return this.#workers.able(this.#options.orders.system).length > 0;
  }

  async launch({ name, file, scenario, keeps }: RunRequest): Promise<RunOutcome> {
    const early = this.#early.get(token(name));
    this.#early.delete(token(name));
    if (early !== undefined) return this.#kept(early, file, keeps);
    const order: RunOrder = { order: 1, ...this.#options.orders, session: this.#session, name: token(name), keeps, scenario };
    const outcome = new Promise<RunOutcome>((settle) => this.#awaited.set(order.name, { file, order, settle, missing: false }));
    await this.#publish(order, '');
    return await outcome;
  }

  /**
   * Removes the runs that no worker has started from the queue. If all results are written down (`done`), removes them
   * too.
   */
  async close(done: boolean): Promise<void> {
    this.#closed = true;
    for (const timer of this.#timers) clearInterval(timer);
    const { campaign } = this.#options.orders;
    try {
      await this.#queue.manager.streams.purge(RUNS, { filter: this.#allRuns });
      if (done) await this.#queue.manager.streams.purge(RESULTS, { filter: resultsOf(campaign) });
    } catch {
      // The queue is gone: its streams forget by themselves, and runs done twice are taken once.
    }
    await this.#queue.connection.close();
  }

  get #allRuns(): string {
    return `lightcone.runs.${token(this.#options.systemToken)}.${token(this.#options.orders.campaign)}.>`;
  }

  /** Retries until the server has stored the order, or the user stops the campaign. */
  async #publish(order: RunOrder, again: string): Promise<void> {
    const { systemToken, stopped } = this.#options;
    const msgID = `${order.campaign}.${order.name}.${order.session}${again}`;
    for (;;) {
      try {
        await this.#queue.streams.publish(runSubject(systemToken, order.campaign, order.name), JSON.stringify(order), { msgID });
        return;
      } catch (error) {
        if (stopped()) return;
        if (/maximum payload|exceeded/i.test(String(error))) throw error;
        await new Promise((resolve) => setTimeout(resolve, 1000));
      }
    }
  }

  /** Resolves when all results that were already there are accepted. Then continues to accept new ones. */
  async #listen(): Promise<void> {
    await new Promise<void>((caughtUp, failed) => void this.#take(caughtUp, failed));
    this.#timers.push(
      setInterval(() => this.#lookForStop(), LOOK_MS),
      setInterval(() => void this.#audit(), AUDIT_MS),
    );
  }

  async #take(caughtUp: () => void, failed: (error: unknown) => void): Promise<void> {
    for (let seq = 1; !this.#closed; ) {
      const message = await nextResult(this.#queue, this.#options.orders.campaign, seq).catch((error) => {
        // Later ones are waited out; at the beginning they are the end.
        failed(error);
        return null;
      });
      if (message === null) {
        caughtUp();
        await new Promise((resolve) => setTimeout(resolve, LOOK_MS));
        continue;
      }
      seq = message.seq + 1;
      this.#arrive(this.#collector.take(message.subject, message.data));
    }
    caughtUp();
  }

  #arrive(result: ArrivedResult | null): void {
    if (result === null || this.#known.has(result.name)) return;
    this.#known.add(result.name);
    const waiting = this.#awaited.get(result.name);
    this.#awaited.delete(result.name);
    if (waiting === undefined) this.#early.set(result.name, result);
    else waiting.settle(this.#kept(result, waiting.file, waiting.order.keeps));
  }

  #kept({ outcome, unpack }: ArrivedResult, file: string, keeps: boolean): RunOutcome {
    return outcome.verdict === 'pass' || !keeps ? outcome : { ...outcome, said: `${outcome.said}${unpack(dirname(file))}` };
  }

  #lookForStop(): void {
    if (!this.#options.stopped()) return;
    for (const { settle } of this.#awaited.values()) settle(interrupted);
    this.#awaited.clear();
  }

  async #audit(): Promise<void> {
    try {
      const there = await subjectsOf(this.#queue.manager, RUNS, this.#allRuns);
      for (const [name, waiting] of this.#awaited) {
        const { order } = waiting;
        const missing = !there.has(runSubject(this.#options.systemToken, order.campaign, order.name));
        // Twice: between two looks the result of a run that has just left is still on its way.
        if (missing && waiting.missing) await this.#publish(order, `.${Math.round(this.#options.nowMs())}`);
        if (this.#awaited.has(name)) waiting.missing = missing && !waiting.missing;
      }
    } catch {
      // Not reachable now: the next look will do.
    }
  }
}
