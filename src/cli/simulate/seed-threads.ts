/**
 * Runs seeds in several threads. Each thread takes the next seed from a shared counter. The results are joined in the order
 * of the seeds, so the totals and the first failure are those of a single thread. A seed for which a thread gives no result,
 * because it threw or died, is run again in this thread, where its error comes in its turn.
 */

import { setImmediate as nextTurn } from 'node:timers/promises';
import { SHARE_ENV, workerData } from 'node:worker_threads';
import { type MemberData, sendToPool } from '../../base/node/pool-member.ts';
import type { Thread, ThreadPool } from '../../base/node/thread-pool.ts';
import type { SeedsResult } from '../../services/simulated-runner/index.ts';
import { type CampaignResult, joinResults } from '../../simulator/index.ts';
import { noteFailedSeed, usePulseSlot } from '../shell/supervision/pulses.ts';
import { createSimulationPool, warnOfFailedThread } from './simulation-pool.ts';

type RunSeed = (seed: number) => SeedsResult | Promise<SeedsResult>;

export interface SeedThreads {
  /** The script of a thread, which calls `serveSeeds`, and the data that it gets. */
  readonly script: URL;
  readonly data: unknown;
  /** Runs a seed in this thread. */
  readonly runHere: RunSeed;
  /** The number of threads that run seeds. */
  readonly threads: number;
  /** Asked after each seed until it is true. To start a thread takes longer than many searches. */
  isWorthThreads(runs: number): boolean;
  /** Asked after each seed of this thread, with their number. After true, another thread takes its place. */
  isSpent?(seeds: number): boolean;
  /** A failure does not end the search. */
  readonly keepGoing?: boolean;
}

export interface SeedSearch {
  readonly firstSeed: number;
  readonly seeds: number;
  /** Called after each seed, in order. False ends the search. */
  readonly onSeed?: ((sofar: CampaignResult) => boolean | undefined | Promise<boolean | undefined>) | undefined;
  /** Called after `onSeed`. True ends the search at exactly this seed, as it would end in a single thread. */
  readonly isCovered?: (sofar: CampaignResult) => boolean;
}

/** The shared words: the next seed that nobody has taken, and the first that is not needed. */
const [NEXT, END] = [0, 1];

interface SeedDone {
  readonly seed: number;
  readonly result: SeedsResult;
  /** The thread ends after this seed, and asks for another in its place. */
  readonly isLast?: boolean;
}

const hasFailed = ({ failures, unsteady }: SeedsResult): boolean => failures.length > 0 || unsteady !== undefined;
const endsSearch = (result: SeedsResult, { keepGoing }: SeedThreads): boolean =>
  keepGoing === true ? result.unsteady !== undefined : hasFailed(result);

function takeSeed(counters: BigInt64Array): number | null {
  const seed = Atomics.add(counters, NEXT, 1n);
  return seed < Atomics.load(counters, END) ? Number(seed) : null;
}

/** The work of a thread. `prepare` gets the data of `SeedThreads`. `isSpent` is as in `SeedThreads`. */
export async function serveSeeds<Data>(prepare: (data: Data) => Promise<RunSeed>, isSpent?: SeedThreads['isSpent']): Promise<void> {
  const { data, counters, slot } = workerData as MemberData & { readonly data: Data; readonly counters: BigInt64Array };
  usePulseSlot(slot);
  const run = await prepare(data);
  for (let done = 1, isLast = false; !isLast; done++) {
    const seed = takeSeed(counters);
    if (seed === null) return;
    const result = await run(seed);
    if (result.failures.length > 0) noteFailedSeed(slot, seed);
    isLast = isSpent?.(done) === true;
    sendToPool<SeedDone>({ seed, result, isLast });
  }
}

/** Ends at the first violation, unless `keepGoing`. `none` is the result of no seeds. */
export async function searchInThreads(
  options: SeedThreads,
  { firstSeed, seeds, onSeed, isCovered }: SeedSearch,
  none: CampaignResult,
): Promise<SeedsResult> {
  const scheduler = new SeedScheduler(options, firstSeed, firstSeed + seeds);
  let total = none;
  let lastSeed = Number.POSITIVE_INFINITY;
  try {
    for (let seed = firstSeed; seed < firstSeed + seeds; seed++) {
      const result = await scheduler.resultOf(seed);
      total = joinResults(total, result);
      if (result.unsteady !== undefined) return { ...total, unsteady: result.unsteady };
      const goesOn = (await onSeed?.(total)) !== false;
      // A failure that a thread has found further on is not given up.
      if (!goesOn) lastSeed = Math.min(lastSeed, scheduler.lastFailedSeed);
      if (endsSearch(result, options) || seed >= lastSeed || isCovered?.(total) === true) break;
      if (total.runs < seeds) scheduler.startIfWorthIt(total.runs);
    }
    if (scheduler.threadError !== null) warnOfFailedThread(scheduler.threadError, 'search');
    return total;
  } finally {
    await scheduler.stop();
  }
}

class SeedScheduler {
  /** The highest seed that has failed in any thread so far. */
  lastFailedSeed = -1;
  threadError: unknown = null;
  readonly #options: SeedThreads;
  readonly #counters = new BigInt64Array(new SharedArrayBuffer(2 * BigInt64Array.BYTES_PER_ELEMENT));
  readonly #results = new Map<number, SeedsResult>();
  readonly #pool: ThreadPool<never, SeedDone>;
  #state: 'alone' | 'shared' | 'stopped' = 'alone';
  #seedsHere = 0;
  #isSpent = false;
  /** The slots from which results may still come. */
  #activeSlots = 0;
  #wake: () => void = () => undefined;

  constructor(options: SeedThreads, firstSeed: number, end: number) {
    this.#options = options;
    this.#pool = createSimulationPool({ script: options.script, data: { data: options.data, counters: this.#counters } }, SHARE_ENV);
    this.#counters.set([BigInt(firstSeed), BigInt(end)]);
  }

  startIfWorthIt(runs: number): void {
    if (this.#state !== 'alone' || this.#slotsNeeded === 0 || !this.#options.isWorthThreads(runs)) return;
    this.#state = 'shared';
    Atomics.add(this.#counters, NEXT, BigInt(runs));
    this.#fillSlots();
  }

  get #slotsNeeded(): number {
    return this.#options.threads - (this.#isSpent ? 0 : 1);
  }

  #fillSlots(): void {
    while (this.#state === 'shared' && this.#pool.threads.length < this.#slotsNeeded) void this.#runSlot(this.#pool.start());
  }

  async #runHere(seed: number): Promise<SeedsResult> {
    const result = await this.#options.runHere(seed);
    if (result.failures.length > 0) noteFailedSeed(0, seed);
    this.#isSpent ||= this.#options.isSpent?.(++this.#seedsHere) === true;
    this.#fillSlots();
    return result;
  }

  async resultOf(seed: number): Promise<SeedsResult> {
    for (;;) {
      const result = this.#results.get(seed);
      this.#results.delete(seed);
      if (result !== undefined) return result;
      if (this.#state !== 'shared') return this.#runHere(seed);
      await this.#workOrWait();
    }
  }

  async #workOrWait(): Promise<void> {
    const seed = this.#isSpent ? null : takeSeed(this.#counters);
    if (seed === null) {
      if (this.#activeSlots === 0) return this.stop();
      return new Promise((resolve) => {
        this.#wake = resolve;
      });
    }
    try {
      this.#add({ seed, result: await this.#runHere(seed) });
    } catch {
      // An earlier seed may fail first.
      await this.stop();
    }
    await nextTurn();
  }

  #add({ seed, result }: SeedDone): void {
    this.#results.set(seed, result);
    if (hasFailed(result)) this.lastFailedSeed = Math.max(this.lastFailedSeed, seed);
    if (endsSearch(result, this.#options) && BigInt(seed) < Atomics.load(this.#counters, END))
      Atomics.store(this.#counters, END, BigInt(seed));
    this.#wake();
  }

  async #runSlot(first: Thread<never, SeedDone>): Promise<void> {
    this.#activeSlots++;
    try {
      for (let thread: typeof first | null = first; thread !== null; ) thread = await this.#collectResults(thread);
    } catch (error) {
      this.threadError ??= error;
      void this.stop();
    }
    this.#activeSlots--;
    this.#wake();
  }

  /** Resolves when the thread has exited, with its replacement if it needs any. */
  async #collectResults(thread: Thread<never, SeedDone>): Promise<typeof thread | null> {
    let hasRetired = false;
    for (let done = await thread.receive(); done !== null; done = await thread.receive()) {
      hasRetired = done.isLast === true;
      this.#add(done);
    }
    const isSeedLeft = Atomics.load(this.#counters, NEXT) < Atomics.load(this.#counters, END);
    if ((await thread.exitCode) !== 0 || (isSeedLeft && !hasRetired)) void this.stop();
    return isSeedLeft ? this.#pool.replace(thread) : null;
  }

  /** From now on seeds run only in this thread. */
  async stop(): Promise<void> {
    this.#state = 'stopped';
    await this.#pool.stop();
  }
}
