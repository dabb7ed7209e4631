/**
 * Runs seeds in several threads. Each thread takes the next seed from a shared counter. The results are joined in the order
 * of the seeds, so the totals and the first failure are those of a single thread. A seed for which a thread gives no result,
 * because it threw or died, is run again in this thread, where its error comes in its turn.
 */

import { setImmediate as nextTurn } from 'node:timers/promises';
import { parentPort, SHARE_ENV, Worker, workerData } from 'node:worker_threads';
import type { SeedsResult } from '../../services/simulated-runner/index.ts';
import { type CampaignResult, joinResults } from '../../simulator/index.ts';
import { clearPulseSlot, noteFailedSeed, usePulseSlot } from '../shell/supervision/pulses.ts';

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

interface ThreadStart {
  readonly data: unknown;
  readonly counters: BigInt64Array;
  readonly slot: number;
}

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
  const { data, counters, slot } = workerData as ThreadStart;
  usePulseSlot(slot);
  const run = await prepare(data as Data);
  for (let done = 1, isLast = false; !isLast; done++) {
    const seed = takeSeed(counters);
    if (seed === null) return;
    const result = await run(seed);
    if (result.failures.length > 0) noteFailedSeed(slot, seed);
    isLast = isSpent?.(done) === true;
    parentPort?.postMessage({ seed, result, isLast } satisfies SeedDone);
  }
}

/** Ends at the first violation, unless `keepGoing`. `none` is the result of no seeds. */
export async function searchInThreads(
  options: SeedThreads,
  { firstSeed, seeds, onSeed, isCovered }: SeedSearch,
  none: CampaignResult,
): Promise<SeedsResult> {
  const pool = new Pool(options, firstSeed, firstSeed + seeds);
  let total = none;
  let lastSeed = Number.POSITIVE_INFINITY;
  try {
    for (let seed = firstSeed; seed < firstSeed + seeds; seed++) {
      const result = await pool.resultOf(seed);
      total = joinResults(total, result);
      if (result.unsteady !== undefined) return { ...total, unsteady: result.unsteady };
      const goesOn = (await onSeed?.(total)) !== false;
      // A failure that a thread has found further on is not given up.
      if (!goesOn) lastSeed = Math.min(lastSeed, pool.lastFailedSeed);
      if (endsSearch(result, options) || seed >= lastSeed || isCovered?.(total) === true) break;
      if (total.runs < seeds) pool.startIfWorthIt(total.runs);
    }
    // Otherwise nobody would know why the search was slow.
    if (pool.threadError !== null)
      process.emitWarning(`a thread ended with ${pool.threadError}, so the search went on in one thread`, 'LightconeWarning');
    return total;
  } finally {
    await pool.stop();
  }
}

class Pool {
  /** The highest seed that has failed in any thread so far. */
  lastFailedSeed = -1;
  threadError: unknown = null;
  readonly #options: SeedThreads;
  readonly #counters = new BigInt64Array(new SharedArrayBuffer(2 * BigInt64Array.BYTES_PER_ELEMENT));
  readonly #results = new Map<number, SeedsResult>();
  readonly #threads = new Set<Worker>();
  #state: 'alone' | 'shared' | 'stopped' = 'alone';
  #seedsHere = 0;
  #isSpent = false;
  /** How many other threads run at a time. */
  #slots = 0;
  #wake: () => void = () => undefined;

  constructor(options: SeedThreads, firstSeed: number, end: number) {
    this.#options = options;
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
    while (this.#state === 'shared' && this.#slots < this.#slotsNeeded) this.#startThread(++this.#slots);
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
      if (this.#threads.size === 0) return this.stop();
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

  #startThread(slot: number): void {
    const { script, data } = this.#options;
    const counters = this.#counters;
    const start: ThreadStart = { data, counters, slot };
    const thread = new Worker(threadScript('cached-thread'), { workerData: { ...start, scriptUrl: String(script) }, env: SHARE_ENV });
    let hasRetired = false;
    this.#threads.add(thread);
    thread.on('message', (message: SeedDone) => {
      hasRetired = message.isLast === true;
      this.#add(message);
    });
    thread.on('error', (error) => {
      this.threadError ??= error;
    });
    thread.on('exit', (code) => {
      this.#threads.delete(thread);
      clearPulseSlot(slot);
      const isSeedLeft = Atomics.load(counters, NEXT) < Atomics.load(counters, END);
      if (code !== 0 || (isSeedLeft && !hasRetired)) void this.stop();
      else if (isSeedLeft && this.#state === 'shared') this.#startThread(slot);
      this.#wake();
    });
  }

  /** From now on seeds run only in this thread. */
  async stop(): Promise<void> {
    this.#state = 'stopped';
    await Promise.all([...this.#threads].map((thread) => thread.terminate()));
  }
}

/** A script of this folder, in the sources or in the package. */
export const threadScript = (name: string): URL => new URL(`./${name}${import.meta.url.endsWith('.ts') ? '.ts' : '.js'}`, import.meta.url);
