/** The worker's side of a campaign. A worker runs only the systems that it was started with, never code that a message names. */

import { randomBytes } from 'node:crypto';
import { rmSync } from 'node:fs';
import type { JsMsg } from '@nats-io/jetstream';
import { checkFields, type OptionFields } from '../../../base/core/index.ts';
import type { RunOutcome } from '../campaign/run-outcome.ts';
import { MOST_ATTEMPTS, makeConsumer, type Queue, token } from './queue-streams.ts';
import { packFiles } from './run-files.ts';
import { type RunOrder, readOrder } from './run-order.ts';
import { publishResult } from './run-result.ts';
import { type Job, pullOrder, runWorker, sendUntilStored, type WorkerSettings, type WorkKind } from './worker-loop.ts';

/** A system that this worker may run. */
export interface WorkerSystem {
  /** The system's name, as campaigns and reports use it. */
  readonly name: string;
  /** The system's token in NATS subjects. */
  readonly token: string;
  /** SHA-256 of the system's module; null for a built-in system. */
  readonly module: string | null;
}

export interface QueueWorkerOptions extends WorkerSettings {
  readonly systems: readonly WorkerSystem[];
  /** The version of Lightcone that this worker runs. */
  readonly version: string;
  /**
   * Makes one run in a process of its own. `directory` holds the run's files; null if the run ended too early to have
   * any.
   */
  readonly run: (order: RunOrder, system: WorkerSystem) => Promise<{ readonly outcome: RunOutcome; readonly directory: string | null }>;
}

const WORKER_FIELDS: OptionFields<QueueWorkerOptions> = {
  address: 'refuse',
  systems: 'refuse',
  slots: 'refuse',
  version: 'refuse',
  worker: 'refuse',
  run: 'refuse',
  stopped: 'refuse',
  nowMs: 'refuse',
  log: 'refuse',
  idleMs: 'warn',
};

const nothing = (verdict: RunOutcome['verdict'], said: string): RunOutcome => ({ verdict, said, broken: [], figures: {}, tookMs: 0 });

/**
 * Resolves with the number of completed runs when the worker is stopped, or idle for long enough. Throws LC_ENVIRONMENT
 * if the queue cannot be used.
 */
export async function workAtQueue(options: QueueWorkerOptions): Promise<number> {
  checkFields('workAtQueue', options, WORKER_FIELDS);
  return await runWorker(options, [campaignWork(options)]);
}

type CampaignWork = Pick<QueueWorkerOptions, 'systems' | 'version' | 'run'>;

export const campaignWork = (work: CampaignWork): WorkKind => ({
  offers: work.systems.map(({ name }) => name),
  async open(queue, settings) {
    for (const system of work.systems) await makeConsumer(queue.manager, system.token);
    const worker = new CampaignWorker({ ...settings, ...work }, queue);
    return (subjects) => worker.next(subjects);
  },
});

class CampaignWorker {
  readonly #options: CampaignWork & WorkerSettings;
  readonly #queue: Queue;

  constructor(options: CampaignWork & WorkerSettings, queue: Queue) {
    this.#options = options;
    this.#queue = queue;
  }

  /** Asks only for systems with runs in the queue. Waiting for one without runs would delay the others. */
  async next(subjects: readonly string[]): Promise<Job | null> {
    for (const system of this.#options.systems) {
      const prefix = `lightcone.runs.${token(system.token)}.`;
      if (!subjects.some((subject) => subject.startsWith(prefix)) || this.#options.stopped()) continue;
      const message = await pullOrder(this.#queue, token(system.token));
      if (message !== null) return { message, carryOut: () => this.#carryOut(message) };
    }
    return null;
  }

  async #carryOut(message: JsMsg): ReturnType<Job['carryOut']> {
    const { log, stopped, worker } = this.#options;
    let order: RunOrder;
    try {
      order = readOrder(message.data);
    } catch (error) {
      // Nobody could ever read it, and nobody can be told: out of the queue.
      log(error instanceof Error ? error.message : String(error));
      return 'dropped';
    }
    log(`${order.name} of ${order.campaign}: ${order.system}, ${order.scenario.name}, seed ${order.scenario.seed}`);
    const refused = this.#refusal(order, message);
    const { outcome, directory } = refused === null ? await this.#run(order) : { outcome: refused, directory: null };
    if (stopped() && outcome.verdict !== 'violation') return 'returned';
    log(`${order.name} of ${order.campaign}: ${outcome.verdict}${outcome.verdict === 'pass' ? '' : `: ${outcome.said}`}`);
    await this.#send(order, { ...outcome, worker }, outcome.verdict === 'pass' || !order.keeps ? null : directory);
    return 'done';
  }

  #run(order: RunOrder): ReturnType<QueueWorkerOptions['run']> {
    const system = this.#systemOf(order) as WorkerSystem;
    return this.#options.run(order, system).catch((error) => ({
      outcome: nothing('environment', error instanceof Error ? error.message : String(error)),
      directory: null,
    }));
  }

  #systemOf({ system }: RunOrder): WorkerSystem | undefined {
    return this.#options.systems.find(({ name }) => name === system);
  }

  /** The reason for answering this order without running it; null if it can run. */
  #refusal(order: RunOrder, { info }: JsMsg): RunOutcome | null {
    const { version, worker } = this.#options;
    const system = this.#systemOf(order);
    if (info.deliveryCount > MOST_ATTEMPTS)
      return nothing('unknown', `given up: ${info.deliveryCount - 1} workers ended in the middle of this run`);
    if (system === undefined) return nothing('environment', `${worker} was not told that it may run ${order.system} (--allow-module)`);
    if (order.lightcone !== version)
      return nothing('environment', `${worker} has lightcone ${version}, and the campaign ${order.lightcone}: use the same`);
    if (order.module !== system.module)
      return nothing('environment', `${order.system} on ${worker} is not the file that the campaign has: use the same`);
    return null;
  }

  async #send(order: RunOrder, outcome: RunOutcome, directory: string | null): Promise<void> {
    const packed = packFiles(directory);
    const attempt = randomBytes(6).toString('hex');
    await sendUntilStored(this.#options, order.name, () => publishResult(this.#queue, order, attempt, outcome, packed));
    // A file that was too large to be sent stays.
    if (directory !== null && packed.left.length === 0) rmSync(directory, { recursive: true, force: true });
  }
}
