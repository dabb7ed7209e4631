/** Runs the experiments that the comparison asks for. Successive experiments share a run, because starting the services costs most. */

import { LightconeError } from '../../../core/index.ts';
import { type Plan, type RunResult, type Subject, simulate } from '../../../simulation/index.ts';
import type { Experiment, Outcome } from '../../run/experiments/experiment.ts';
import type { ExperimentSource, NextExperiment } from '../../run/experiments/session.ts';
import { planOfExperiment } from '../../run/experiments/subject.ts';
import { inTurn } from '../../run/simulation.ts';
import { refusal } from '../../runtime/process/life.ts';

export interface Request {
  readonly experiment: Experiment;
  /**
   * `any` processes may have served earlier experiments, and `rested` ones have been idle since then. `fresh` processes have served
   * none, and `own` processes serve no later one either.
   */
  readonly processes: 'any' | 'rested' | 'fresh' | 'own';
}

export interface Reply {
  /** Null if a violation ended the run first. */
  readonly outcome: Outcome | null;
  readonly isFresh: boolean;
  /** Present if the run had only this experiment. */
  readonly run?: RunResult;
}

/** The comparison decides on its next experiment in the middle of a synchronous run, so it is written as a generator. */
export type Work<T> = Generator<Request, T, Reply>;

export interface Runner {
  /** A plan of the program without faults. */
  readonly base: Plan;
  subjectOf(source: ExperimentSource): Subject;
  /** Called after each experiment. False ends the work early. */
  goesOn(): boolean;
}

/** Bounds the memory of a run, and the time until Ctrl-C is noticed. */
const EXPERIMENTS_PER_RUN = 120;
/** What a service can do to end a run. */
const VIOLATIONS = ['program-ended', 'stays-down'];

class Driver {
  /** Null when the work has ended. */
  request: Request | null = null;
  readonly #work: Work<void>;
  readonly #runner: Runner;
  #failure: { readonly error: unknown } | null = null;

  constructor(work: Work<void>, runner: Runner) {
    this.#work = work;
    this.#runner = runner;
    this.request = work.next().value ?? null;
  }

  #reply(reply: Reply): void {
    try {
      const request = this.#work.next(reply).value ?? null;
      this.request = this.#runner.goesOn() ? request : null;
    } catch (error) {
      this.request = null;
      this.#failure = { error };
    }
  }

  /** Carries out the current request, and as many further ones as can share its run. */
  runOnce({ experiment, processes }: Request): void {
    let count = 0;
    let own: Outcome | null = null;
    const next = (outcome: Outcome): NextExperiment | null => {
      if (processes === 'own') {
        own = outcome;
        return null;
      }
      this.#reply({ outcome, isFresh: count++ === 0 });
      const { request } = this;
      if (request === null || request.processes === 'fresh' || request.processes === 'own' || count >= EXPERIMENTS_PER_RUN) return null;
      return { experiment: request.experiment, needsRest: request.processes === 'rested' };
    };
    const run = simulate(this.#runner.subjectOf({ first: experiment, next }), planOfExperiment(this.#runner.base, experiment));
    const { violation } = run;
    if (violation !== null && !VIOLATIONS.includes(violation.invariant))
      throw (
        refusal() ?? new LightconeError('LC_BUG', `the serial comparison failed: ${violation.message}; \`compare: false\` turns it off`)
      );
    // An experiment that failed on used processes is tried again in the next run.
    if (count === 0) this.#reply({ outcome: own, isFresh: true, run });
  }

  throwIfFailed(): void {
    if (this.#failure !== null) throw this.#failure.error;
  }
}

export async function runExperiments(work: Work<void>, runner: Runner): Promise<void> {
  const driver = new Driver(work, runner);
  for (let { request } = driver; request !== null; { request } = driver) {
    const current = request;
    await inTurn(() => driver.runOnce(current));
  }
  driver.throwIfFailed();
}
