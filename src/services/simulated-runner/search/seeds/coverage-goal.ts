/** When the seeds of a search have covered enough. It depends on their results alone, so any machine ends at the same seed. */
import type { CampaignResult } from '../../../../simulator/index.ts';
import { plural } from '../../../../verdicts/report/index.ts';
import type { ProgramFault } from '../../../definition/index.ts';
import { cycleOf } from '../../faults/cycle.ts';
import { splitCoverage, TICK_GOAL } from '../../faults/fault-coverage.ts';
import { isPossible } from '../../faults/kinds.ts';
import { faultTargetsOf } from '../../run/subject.ts';
import { seedOfFaults } from '../rollouts/rollout-planner.ts';
import { ownOperationsOf, type SearchedProgram } from '../searched-program.ts';
import { countAims } from './seed-goals.ts';
import { faultsOf, type RunOptions } from './seeds.ts';

/** Seeds also vary the order of operations, which no goal measures. So a search with time to spare runs at least this many. */
const USUAL_SEEDS = 50;
/** Without faults and without `check`, seeds can only find crashes and failed assertions. */
const SEEDS_WITHOUT_FAULTS = 10;
/** Requests and kinds of fault are given up after two cycles of the families, and at least this many seeds, that reached nothing new. */
const LEAST_PATIENCE = 20;
/** For a search without goals of its own: about one cycle of the families. */
const LEAST_SEEDS = 25;

/** What is left if a default time limit has ended the search of a protocol or a key-value program. Empty: the seeds are enough. */
export function tooFewSeeds(runs: number, planned: number): readonly string[] {
  const least = Math.min(LEAST_SEEDS, planned);
  return runs < least ? [`${least - runs} of the ${least} seeds that a pass needs`] : [];
}

export class CoverageGoal {
  readonly #places: () => readonly string[];
  readonly #kinds: readonly ProgramFault[];
  /** The family of faults of each seed in a cycle. */
  readonly #cycle: readonly unknown[];
  readonly #usualSeeds: number;
  readonly #familiesRun = new Set<unknown>();
  readonly #firstSeed: number;
  readonly #isRollout: boolean;
  #kindsLeft: readonly ProgramFault[];
  #requestsHit = 0;
  #runs = 0;
  #tickRuns = 0;
  #reached = 0;
  #runsAtLastProgress = 0;

  constructor(simulated: SearchedProgram, options: RunOptions & { readonly firstSeed: number }) {
    const { program, places } = simulated;
    const { nodes = program.nodes, faults = faultsOf(program), firstSeed } = options;
    const targets = faultTargetsOf(program, nodes);
    this.#places = () => places?.(nodes, faults) ?? [];
    this.#kinds = [...new Set(faults)].filter((kind) => isPossible(kind, targets));
    this.#kindsLeft = this.#kinds;
    this.#cycle = cycleOf(this.#kinds, targets).map(({ theme }) => theme);
    this.#isRollout = simulated.rollouts !== undefined;
    this.#usualSeeds =
      this.#kinds.length === 0 && ownOperationsOf(simulated)?.check === undefined && !this.#isRollout ? SEEDS_WITHOUT_FAULTS : USUAL_SEEDS;
    this.#firstSeed = firstSeed;
  }

  /** Call it after each seed, in order. */
  update({ runs, coverage }: CampaignResult): void {
    const { effects, requests, requestsNotHit } = splitCoverage(coverage, this.#places()).faultCoverage;
    const { length } = this.#cycle;
    const seed = this.#isRollout ? seedOfFaults(this.#firstSeed + runs - 1, this.#kinds) : this.#firstSeed + runs - 1;
    const tickRuns = coverage.get(TICK_GOAL) ?? 0;
    // A seed that is aimed at a tick does not have the family of its turn.
    if (length > 0 && seed !== null && tickRuns === this.#tickRuns) this.#familiesRun.add(this.#cycle[(seed - 1 + length) % length]);
    this.#runs = runs;
    this.#tickRuns = tickRuns;
    this.#kindsLeft = this.#kinds.filter((kind) => effects[kind] === undefined);
    this.#requestsHit = requests - requestsNotHit.length;
    const reached = this.#requestsHit + countAims(coverage) + Object.keys(effects).length;
    if (reached > this.#reached) this.#runsAtLastProgress = runs;
    this.#reached = reached;
  }

  /** What a pass still needs, such as `3 of 10 requests`. */
  get left(): readonly string[] {
    if (this.#runs === 0) return ['all seeds'];
    const [families, requests] = [new Set(this.#cycle).size, this.#places().length];
    const hasGivenUp = this.#runs - this.#runsAtLastProgress >= Math.max(LEAST_PATIENCE, 2 * this.#cycle.length);
    const left: string[] = [];
    if (this.#familiesRun.size < families) left.push(`${families - this.#familiesRun.size} of ${families} families of faults`);
    else if (this.#kindsLeft.length > 0 && !hasGivenUp) left.push(`the faults ${this.#kindsLeft.join(', ')}`);
    if (this.#requestsHit < requests && !hasGivenUp) left.push(`${requests - this.#requestsHit} of ${plural(requests, 'request')}`);
    if (left.length === 0 && this.#runs < SEEDS_WITHOUT_FAULTS) left.push(...tooFewSeeds(this.#runs, SEEDS_WITHOUT_FAULTS));
    return left;
  }

  /** The goal is reached after this many seeds at the earliest. */
  get usualSeeds(): number {
    return this.#usualSeeds;
  }

  get isReached(): boolean {
    return this.#runs >= this.#usualSeeds && this.left.length === 0;
  }

  /** For the progress line. Empty for a program without faults. */
  describeProgress(): string {
    const [families, requests] = [new Set(this.#cycle).size, this.#places().length];
    return [
      ...(families === 0 ? [] : [`${this.#familiesRun.size} of ${families} families of faults`]),
      ...(requests === 0 ? [] : [`${this.#requestsHit} of ${plural(requests, 'request')} hit`]),
    ].join(', ');
  }
}
