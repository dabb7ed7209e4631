/** Runs the seed of a rollout until only violations are left for which the new release, or the mix, is to blame. */
import type { Plan, Subject } from '../../../../simulator/index.ts';
import { suspectsIn } from '../../run/rollout/oracle/judge.ts';
import { changeRollout } from '../../run/rollout/settings.ts';
import { settingsOf } from '../../run/settings.ts';
import { surviving, violationsOf } from '../../run/violations.ts';
import { ControlRuns, type SeedRun } from '../controls/control-runs.ts';
import { type Blame, blameSymptom, isOnlyOfPrevious, symptomsAlone } from '../controls/releases.ts';
import { classifyViolation } from '../findings/seed-findings.ts';
import { ofPreviousGoal, rareGoal } from './rollout-coverage.ts';

export class RolloutSeeds {
  readonly #subject: Subject;
  /** By the key of a symptom. A rare symptom is judged again in each seed. */
  readonly #blames = new Map<string, Exclude<Blame, 'rare'>>();
  /** By the name of a finding: whether only the previous release has it. */
  readonly #isOfPrevious = new Map<string, boolean>();
  /** The rare symptoms of the current seed. */
  #rare: string[] = [];

  constructor(subject: Subject) {
    this.#subject = subject;
  }

  beginSeed(): void {
    this.#rare = [];
  }

  /** The plan, with what is known so far. */
  excuse(plan: Plan): Plan {
    const alone = [...this.#blames].flatMap(([key, blame]) => (blame === 'alone' ? [key] : []));
    const excusing = changeRollout(plan, { excused: [...alone, ...this.#rare] });
    return [...this.#isOfPrevious.values()].includes(true) ? surviving(excusing) : excusing;
  }

  isOfPrevious(name: string): boolean {
    return this.#isOfPrevious.get(name) === true;
  }

  /** What the current seed has seen and not reported. `names` are those of its violations. */
  goalsOf(names: readonly string[]): readonly string[] {
    return [...this.#rare.map(rareGoal), ...names.filter((name) => this.isOfPrevious(name)).map(ofPreviousGoal)];
  }

  /** Runs the controls that the violations of this run need. Returns false if the seed has to run again. */
  async holds({ plan, run }: SeedRun): Promise<boolean> {
    const controls = new ControlRuns(this.#subject);
    for (const symptom of suspectsIn(run.coverage).filter((key) => !this.#blames.has(key))) {
      const blame = await blameSymptom(controls, plan, symptom);
      for (const key of symptomsAlone(controls)) if (!this.#blames.has(key)) this.#blames.set(key, 'alone');
      if (blame === 'rare') this.#rare.push(symptom);
      else this.#blames.set(symptom, blame);
      if (blame !== 'mix') return false;
    }
    for (const { kind, name } of violationsOf(run).map(classifyViolation)) {
      if (kind === 'upgrade' || this.#isOfPrevious.has(name)) continue;
      const isOfPrevious = await isOnlyOfPrevious(controls, plan, name);
      this.#isOfPrevious.set(name, isOfPrevious);
      if (isOfPrevious && settingsOf(plan).survives !== true) return false;
    }
    return true;
  }
}
