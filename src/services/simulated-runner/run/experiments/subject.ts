/** Experiments as plans of the simulator, so that they are saved, explained and shown like any other run. */

import { hash } from 'node:crypto';
import { InvariantViolation } from '../../../../base/core/index.ts';
import { Invariants, type Plan, type Settings, type Subject } from '../../../../simulator/index.ts';
import type { CheckedOperations } from '../../../definition/index.ts';
import { type Answer, type Experiment, MOST_CALLS, type Outcome } from '../../../experiments/index.ts';
import { changeSettings, settingsOf } from '../settings.ts';
import type { DeployedSubject } from '../subject.ts';
import { type ExperimentSource, Session } from './session.ts';

/** An outcome that the serial comparison has found wrong. A run that ends in the same way has this violation. */
export interface WrongOutcome {
  readonly digest: string;
  readonly invariant: string;
  readonly message: string;
}

/** All messages take equally long, so that requests which begin together stay together. */
const LATENCY_US = 500;
/** The session ends the run itself. */
const A_YEAR_MS = 31_536_000_000;

/** The fields that the digests of saved runs cover. */
const asSaved = ({ listLengths: _, ...answer }: Answer): Answer => answer;

export const digestOf = ({ answers, changes, outsideCalls, probeAnswers }: Outcome): string =>
  hash('sha256', JSON.stringify([answers.map(asSaved), changes, outsideCalls, probeAnswers.map(asSaved)])).slice(0, 16);

/** `base` is a plan of the program without faults. */
export function planOfExperiment(base: Plan, experiment: Experiment, wrongOutcome?: WrongOutcome): Plan {
  const links = { ...base.links, minUs: LATENCY_US, maxUs: LATENCY_US, tailPpm: 0 };
  // The session waits for `prepare` itself.
  const { readyMs: _, ...plan } = base;
  return {
    ...plan,
    seed: experiment.isTwin === true ? 2 : 1,
    clients: 1 + MOST_CALLS,
    durationMs: A_YEAR_MS,
    settings: changeSettings(base.settings, { experiment, wrongOutcome }),
    links,
    clientLinks: links,
    workload: { ...base.workload, operations: 0, planned: [] },
    faults: [],
  };
}

export const experimentIn = (settings: Settings): Experiment | undefined => settingsOf({ settings }).experiment;

class Verdict extends Invariants {
  session: Session | null = null;
  violation: InvariantViolation | null = null;

  override finished(): void {
    const violation = this.violation ?? this.session?.violation ?? null;
    if (violation !== null) throw violation;
  }
}

/** A subject that runs the experiments of `source`. The default is the one in the plan. */
export function experimentSubject(
  program: CheckedOperations,
  { subject, currentRun }: DeployedSubject,
  source?: ExperimentSource,
): Subject {
  let verdict: Verdict;
  const sourceIn = (settings: Settings): ExperimentSource => ({
    first: experimentIn(settings) as Experiment,
    next(outcome) {
      const wrong = settingsOf({ settings }).wrongOutcome;
      if (wrong?.digest === digestOf(outcome)) verdict.violation = new InvariantViolation(wrong.invariant, wrong.message);
      return null;
    },
  });
  return {
    ...subject,
    invariants(...args) {
      subject.invariants?.(...args);
      verdict = new Verdict();
      return verdict;
    },
    reactToFaults(parts, reach) {
      const reactions = subject.reactToFaults?.(parts, reach) ?? null;
      verdict.session = new Session(program, currentRun(), source ?? sourceIn(parts.world.plan.settings));
      return reactions;
    },
    client: (id) => verdict.session?.createClient(id) ?? null,
  };
}

/** A subject that runs the plans of experiments too. Other plans go to `ofSeeds`. */
export function withExperiments(ofSeeds: Subject, program: CheckedOperations, services: DeployedSubject): Subject {
  const ofExperiments = experimentSubject(program, services);
  const choose = (settings: Settings): Subject => (experimentIn(settings) === undefined ? ofSeeds : ofExperiments);
  return {
    ...ofSeeds,
    invariants: (reach, world, settings) => choose(settings).invariants?.(reach, world, settings) ?? new Invariants(),
    reactToFaults: (parts, reach) => choose(parts.world.plan.settings).reactToFaults?.(parts, reach) ?? null,
    client: (id, servers, settings, ...rest) => choose(settings).client(id, servers, settings, ...rest),
  };
}
