/** Confirms the findings of seeds: their runs have to repeat, and after them the first run. The comparison confirms its own findings. */
import type { Plan, RunResult, Subject } from '../../../../simulator/index.ts';
import type { Finding } from '../finding.ts';
import { whyNotRepeated, whyStateLeaks } from '../repetition.ts';
import type { FirstCalls } from './first-calls.ts';
import type { UnconfirmedFinding } from './outcome.ts';

/** The first seed of a search, run without faults. */
export interface FirstRun {
  readonly plan: Plan;
  readonly run: RunResult;
}

const cannotRepeat = (error: Error): string => `its run could not be repeated: ${error.message}`;

export class Confirmations {
  readonly #subject: Subject;
  readonly #first: () => Promise<FirstRun>;
  readonly #firstCalls: FirstCalls | undefined;
  /** Why each finding is no proof, or null if it has repeated. No finding gets a second try. */
  readonly #reasons = new Map<Finding, string | null>();

  /** `firstCalls` is given if the comparison comes before the first run. */
  constructor(subject: Subject, first: () => Promise<FirstRun>, firstCalls?: FirstCalls) {
    this.#firstCalls = firstCalls;
    this.#subject = subject;
    this.#first = first;
  }

  /** `unsteady` is a seed that is known not to repeat. Must not be called within `inTurn`. */
  async unconfirmedAmong(
    findings: readonly Finding[],
    unsteady: { readonly seed: number; readonly reason: string } | null = null,
  ): Promise<readonly UnconfirmedFinding[]> {
    const subject = this.#subject;
    const reasons = this.#reasons;
    for (const finding of findings.filter(({ origin }) => origin === 'seed')) {
      const { seed, plan, result } = finding.failure;
      if (seed === unsteady?.seed) reasons.set(finding, unsteady.reason);
      else if (!reasons.has(finding)) reasons.set(finding, await whyNotRepeated(subject, seed, () => plan, result).catch(cannotRepeat));
    }
    const repeated = findings.filter((finding) => reasons.get(finding) === null);
    if (repeated.length > 0 && subject.model === null) {
      const { plan, run } = await this.#first();
      const leak =
        (await whyStateLeaks(subject, plan.seed, () => plan, run).catch(cannotRepeat)) ??
        (await this.#firstCalls?.whyStateLeaks().catch(cannotRepeat)) ??
        null;
      for (const finding of repeated) reasons.set(finding, leak);
    }
    return findings.flatMap((finding) => {
      const reason = reasons.get(finding);
      return typeof reason === 'string' ? [{ finding, reason }] : [];
    });
  }
}
