/**
 * Runs controls. A control is the plan of a run that went wrong, without one suspected cause: the edge of the calendar, the periodic
 * work, the faults, or the mix of releases. That cause is not to blame for what the control shows too.
 */
import { type Plan, runSeed, type Subject } from '../../../../simulator/index.ts';
import { inTurn } from '../../run/simulation.ts';

export type SeedRun = ReturnType<typeof runSeed> & { readonly plan: Plan };

/** Call it within a turn. */
export const runPlan = (subject: Subject, plan: Plan): SeedRun => ({ plan, ...runSeed({ subject, draw: () => plan }, plan.seed) });

export class ControlRuns {
  readonly #subject: Subject;
  readonly #runs = new Map<string, SeedRun>();

  constructor(subject: Subject) {
    this.#subject = subject;
  }

  get all(): readonly SeedRun[] {
    return [...this.#runs.values()];
  }

  /** No plan runs twice. */
  async run(plan: Plan): Promise<SeedRun> {
    const key = JSON.stringify(plan);
    const ran = this.#runs.get(key) ?? (await inTurn(() => runPlan(this.#subject, plan)));
    this.#runs.set(key, ran);
    return ran;
  }

  /** Runs the plans in order, up to the first that `shows` what is looked for. */
  async find(plans: readonly Plan[], shows: (ran: SeedRun) => boolean): Promise<SeedRun | undefined> {
    for (const plan of plans) {
      const ran = await this.run(plan);
      if (shows(ran)) return ran;
    }
    return undefined;
  }
}
