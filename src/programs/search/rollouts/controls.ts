/**
 * Decides whether the mix of releases is to blame. A control run has the same plan, in which a release replaces itself. Since a race
 * may come and go with the timing, each plan also runs with other delays.
 */
import { type Plan, type RunResult, type Subject, simulate } from '../../../simulation/index.ts';
import { symptomsIn } from '../../run/rollout/oracle/judge.ts';
import { changeRollout, type Release } from '../../run/rollout/settings.ts';
import { inTurn } from '../../run/simulation.ts';
import { type SeenViolation, surviving, violationsOf } from '../../run/violations.ts';

/** `alone`: one release does it too. `rare`: it came too seldom to be tied to the mix. */
export type Blame = 'mix' | 'alone' | 'rare';

/** Together they leave a race of one release a chance of about 0.3 % to be taken for the mix. */
const RECURRENCES = 3;
const MOST_TIMINGS = 8;
const CONTROLS_IF_STEADY = 4;
const CONTROLS_IF_UNSTEADY = 12;

/** Timing 0 is the plan itself. The operations keep their random numbers, which follow from the seed in the settings. */
const withTiming = (plan: Plan, timing: number): Plan => surviving({ ...plan, seed: (plan.seed + timing * 0x9e37_79b9) % 2 ** 32 });

export const controlOf = (plan: Plan, release: Release): Plan => changeRollout(surviving(plan), { from: release, to: release });

export class Controls {
  readonly #subject: Subject;
  readonly #plan: Plan;
  readonly #runs = new Map<string, RunResult>();

  constructor(subject: Subject, plan: Plan) {
    this.#subject = subject;
    this.#plan = plan;
  }

  /** Without a release, the plan runs with both. */
  async #run(timing: number, release?: Release): Promise<RunResult> {
    const key = `${timing} ${release}`;
    const plan = withTiming(release === undefined ? this.#plan : controlOf(this.#plan, release), timing);
    const run = this.#runs.get(key) ?? (await inTurn(() => simulate(this.#subject, plan)));
    this.#runs.set(key, run);
    return run;
  }

  /** The keys of all symptoms that the control runs so far have shown. */
  get symptomsAlone(): readonly string[] {
    return [...this.#runs].flatMap(([key, { coverage }]) => (key.endsWith('undefined') ? [] : symptomsIn(coverage)));
  }

  async #showsAlone(symptom: string, from: number, to: number): Promise<boolean> {
    for (let timing = from; timing < to; timing++)
      for (const release of ['old', 'new'] as const)
        if (symptomsIn((await this.#run(timing, release)).coverage).includes(symptom)) return true;
    return false;
  }

  async blameSymptom(symptom: string): Promise<Blame> {
    if (await this.#showsAlone(symptom, 0, 1)) return 'alone';
    let [recurrences, timings] = [0, 0];
    while (recurrences < RECURRENCES && RECURRENCES - recurrences <= MOST_TIMINGS - timings)
      recurrences += Number(symptomsIn((await this.#run(++timings)).coverage).includes(symptom));
    if (await this.#showsAlone(symptom, 1, timings === RECURRENCES ? CONTROLS_IF_STEADY : CONTROLS_IF_UNSTEADY)) return 'alone';
    return recurrences < RECURRENCES ? 'rare' : 'mix';
  }

  /** Whether a release alone has such a violation, as a crash or a failed `check`. */
  async hasViolation(release: Release, isSame: (violation: SeenViolation) => boolean): Promise<boolean> {
    for (let timing = 0; timing < CONTROLS_IF_STEADY; timing++) {
      if (violationsOf(await this.#run(timing, release)).some(isSame)) return true;
    }
    return false;
  }
}
