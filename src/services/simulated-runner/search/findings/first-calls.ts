/**
 * Only the first call of an operation cannot have seen what the definition's own code kept from another run. If the comparison makes
 * those calls, its runs are recorded up to them, so that they can be repeated before a finding of a seed is believed.
 */
import { type Plan, type Subject, simulate } from '../../../../simulator/index.ts';
import type { Experiment } from '../../../experiments/index.ts';
import type { ExperimentSource, NextExperiment } from '../../run/experiments/session.ts';
import { digestOf } from '../../run/experiments/subject.ts';
import { inTurn } from '../../run/simulation.ts';
import { beginningWith } from '../../run/subject.ts';
import { KEEP_STATE } from '../repetition.ts';

interface Step {
  readonly experiment: Experiment;
  readonly digest: string;
  readonly next: NextExperiment | null;
}

const operationsIn = ({ prefix, calls, probes }: Experiment): readonly string[] =>
  [...prefix, ...calls, ...probes].map(({ operation }) => operation);

export class FirstCalls {
  readonly #subjectOf: (source: ExperimentSource) => Subject;
  readonly #called = new Set<string>();
  readonly #runs = new Map<ExperimentSource, { readonly plan: Plan; readonly steps: readonly Step[] }>();
  #reason: Promise<string | null> | undefined;

  constructor(subjectOf: (source: ExperimentSource) => Subject) {
    this.#subjectOf = subjectOf;
  }

  /** The subject of one run of the comparison. */
  record(source: ExperimentSource): Subject {
    const steps: Step[] = [];
    let plan: Plan;
    const subject = this.#subjectOf({
      ...source,
      next: (outcome) => {
        const experiment = steps.at(-1)?.next?.experiment ?? source.first;
        const step = { experiment, digest: digestOf(outcome), next: source.next(outcome) };
        steps.push(step);
        const known = this.#called.size;
        for (const operation of operationsIn(experiment)) this.#called.add(operation);
        if (this.#called.size > known) this.#runs.set(source, { plan, steps: [...steps] });
        return step.next;
      },
    });
    return beginningWith(subject, ({ world }) => {
      plan = world.plan;
    });
  }

  /** Resolves with null if the recorded experiments still have the same outcomes. They are repeated only once. */
  whyStateLeaks(): Promise<string | null> {
    this.#reason ??= this.#repeat();
    return this.#reason;
  }

  async #repeat(): Promise<string | null> {
    for (const [source, { plan, steps }] of this.#runs) {
      let repeated = 0;
      const next: ExperimentSource['next'] = (outcome) => {
        const step = steps[repeated];
        if (step?.digest !== digestOf(outcome)) return null;
        repeated++;
        return repeated < steps.length ? step.next : null;
      };
      await inTurn(() => simulate(this.#subjectOf({ ...source, next }), plan));
      const differing = steps[repeated]?.experiment;
      if (differing === undefined) continue;
      return `an experiment with ${[...new Set(operationsIn(differing))].join(', ') || 'no operation'} does not repeat: ${KEEP_STATE}`;
    }
    return null;
  }
}
