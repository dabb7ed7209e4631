/**
 * Runs seeds on workers, and joins their results in the order of the seeds. A result only names its findings. The first
 * seed with each finding runs again here, and that run is the failure that is shrunk and reported.
 */
import { type CampaignResult, joinResults, noResults } from '../../../../simulator/index.ts';
import { acceptedReason } from '../../../race-search/index.ts';
import { inTurn } from '../../run/simulation.ts';
import { ownOperationsOf, type SearchedProgram } from '../searched-program.ts';
import { seedsByFinding } from '../seeds/seed-goals.ts';
import { drawSeedPlan, keepsGoing, type RunOptions, type SeedRange, type SeedsResult, seedsInThisThread } from '../seeds/seeds.ts';
import { type Answered, type Dispatch, OrderedResults } from './ordered-results.ts';
import { isSeedResult } from './results.ts';

class SeedsOnWorkers {
  readonly #simulated: SearchedProgram;
  readonly #options: RunOptions;
  readonly #dispatch: Dispatch;
  readonly #runHere: ReturnType<typeof seedsInThisThread>;
  /** The findings of workers that did not come again here. */
  readonly #unrepeated = new Set<string>();
  #total: CampaignResult;
  #reportedDeadlockTables: SeedRange['reportedDeadlockTables'];

  constructor(simulated: SearchedProgram, options: RunOptions, dispatch: Dispatch) {
    this.#simulated = simulated;
    this.#options = options;
    this.#dispatch = dispatch;
    this.#runHere = seedsInThisThread(simulated, options);
    this.#total = noResults(simulated.subject);
  }

  async run({ firstSeed, seeds, onSeed, isCovered, reportedDeadlockTables }: SeedRange): Promise<SeedsResult> {
    this.#reportedDeadlockTables = reportedDeadlockTables;
    const end = firstSeed + seeds;
    const results = new OrderedResults<SeedsResult>(this.#dispatch, { kind: 'seed', shape: isSeedResult, first: firstSeed, end });
    await results.exchange(firstSeed);
    // The goals of coverage are the requests of the survey, which the first plan needs.
    await inTurn(() => drawSeedPlan(this.#simulated, this.#options, firstSeed));
    for (let seed = firstSeed; seed < end; seed++) {
      const answered = await results.take(seed);
      if (answered !== null) this.#noteIfAbandoned(seed, answered);
      if (answered === null || answered.isAbandoned) return await this.#endEarly(results);
      const { unsteady } = await this.#join(seed, answered);
      if (unsteady !== undefined) return { ...this.#total, unsteady: seed };
      const goesOn = (await onSeed?.(this.#total)) !== false;
      if (this.#endsAtFailure || isCovered?.(this.#total) === true) break;
      if (!goesOn) return await this.#endEarly(results);
    }
    return this.#total;
  }

  get #endsAtFailure(): boolean {
    return this.#total.failures.length > 0 && !keepsGoing(this.#simulated, this.#options);
  }

  /** The names that no earlier seed had, and that the definition does not accept. */
  #newFindings({ coverage }: SeedsResult): readonly string[] {
    const [known, accept] = [seedsByFinding(this.#total.coverage), ownOperationsOf(this.#simulated)?.accept ?? {}];
    return [...seedsByFinding(coverage).keys()].filter((name) => !known.has(name) && acceptedReason(accept, name) === undefined);
  }

  async #join(seed: number, { worker, result }: Answered<SeedsResult>): Promise<SeedsResult> {
    const names = result === null ? [] : this.#newFindings(result);
    const range = { firstSeed: seed, seeds: 1, reportedDeadlockTables: this.#reportedDeadlockTables };
    const own = result !== null && names.length === 0 ? result : await this.#runHere(range);
    for (const name of names) {
      if (seedsByFinding(own.coverage).has(name) || this.#unrepeated.has(name)) continue;
      this.#unrepeated.add(name);
      this.#dispatch.addGap(`seed ${seed} does not repeat: ${worker} found ${name}, which did not come again here`);
    }
    this.#total = joinResults(this.#total, own);
    return result?.unsteady === undefined ? own : result;
  }

  /** A failure that a worker has found further on is not given up. */
  async #endEarly(results: OrderedResults<SeedsResult>): Promise<SeedsResult> {
    for (const [seed, answered] of results.early) {
      if (this.#endsAtFailure) break;
      this.#noteIfAbandoned(seed, answered);
      if (answered.result !== null && this.#newFindings(answered.result).length > 0) await this.#join(seed, answered);
      if (answered.result?.unsteady !== undefined) return { ...this.#total, unsteady: seed };
    }
    return this.#total;
  }

  #noteIfAbandoned(seed: number, answered: Answered<SeedsResult>): void {
    if (answered.isAbandoned)
      this.#dispatch.addGap(`seed ${seed} has no result (${answered.reason}): run it without --queue, with --seed ${seed}`);
  }
}

export const runSeedsOnWorkers = (simulated: SearchedProgram, options: RunOptions, range: SeedRange, dispatch: Dispatch) =>
  new SeedsOnWorkers(simulated, options, dispatch).run(range);
