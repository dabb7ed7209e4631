/**
 * The violations of a program, as data. Names and verdicts follow from their facts, and never from their messages.
 * A run can go on after a crash, a failed assertion or a failed `check`, so that none hides what comes after it. To show one of
 * them, the same plan runs again and ends at it.
 */
import { InvariantViolation } from '../../../base/core/index.ts';
import type { Plan, RunResult, Violation } from '../../../simulator/index.ts';
import { matchesPattern } from '../../race-search/index.ts';
import { withoutValues } from '../../wire/index.ts';
import { type DeadlockEnding, type ProgramSettings, withSettings } from './settings.ts';

export interface FailedAssertion {
  readonly text: string;
  /** The text of the error that the user's code threw. */
  readonly error: string;
  /** Such as `program.ts:12`. */
  readonly sourceLine?: string;
  /** How long `eventually` had retried. */
  readonly waitedMs?: number | undefined;
  /** `check` passed when it ran once more. */
  readonly passedLater?: boolean;
}

/** A statement or a call that a deadlock, or the verdict of a rollout, is about. */
interface CitedMessage {
  readonly node: string;
  readonly text: string;
  readonly sentUs: number;
}

export interface DeadlockFacts {
  readonly kind: 'deadlock';
  readonly text: string;
  readonly ending: DeadlockEnding;
  /** For names: the tables, or else the database. Never empty. */
  readonly subjects: readonly string[];
  /** As in the `reads` of a step, such as `postgres stock`. */
  readonly tables: readonly string[];
  readonly cited: readonly CitedMessage[];
}

/** `kind` is the name of the invariant. `text` is for people: the message without that name. */
export type ViolationFacts = { readonly text: string } & (
  | { readonly kind: 'program-ended'; readonly service: string; readonly error: string }
  | { readonly kind: 'stays-down'; readonly service: string; readonly isOfWorker?: boolean }
  | { readonly kind: 'broken' | 'calendar'; readonly operation: string }
  | ({ readonly kind: 'check' | 'assertion' } & FailedAssertion)
  | { readonly kind: 'upgrade'; readonly name: string; readonly cited: readonly CitedMessage[] }
  | DeadlockFacts
);

export type SeenViolation = Omit<Violation, 'step' | 'timeUs'>;

export const createViolation = (facts: ViolationFacts): InvariantViolation =>
  new InvariantViolation(facts.kind, facts.kind === 'upgrade' ? `[${facts.name}] ${facts.text}` : facts.text, facts);

/** `process` is the name of the process. `note` follows the error in the message. */
export const programEnded = (process: string, service: string, error: string, note = ''): InvariantViolation =>
  createViolation({ kind: 'program-ended', service, error, text: `${process} ended by itself: ${error}${note}` });

/** The simulator's own violations, such as `linearizability`, have only their text. */
export const factsOf = ({ invariant, message, facts }: SeenViolation): ViolationFacts | { readonly kind: 'other'; readonly text: string } =>
  (facts as ViolationFacts | undefined) ?? { kind: 'other', text: message.slice(`${invariant}: `.length) };

/** The violation that ended a run, and then those that it survived. */
export const violationsOf = ({ violation, survived = [] }: RunResult): readonly SeenViolation[] =>
  violation === null ? survived : [violation, ...survived];

/** Saved plans contain it. It stays the same while the run is shrunk. `check` fails at most once in a run. */
function keyOf(violation: SeenViolation): string {
  const { invariant, message } = violation;
  const facts = factsOf(violation);
  // In a smaller run, the database may end the other statement of a deadlock.
  if (facts.kind === 'deadlock') return `${invariant} ${facts.subjects.join(' ')}`;
  return invariant === 'check' ? invariant : withoutValues(message.split('\n', 1)[0] as string);
}

/** The same plan, which survives all violations that a run can survive. */
export const surviving = (plan: Plan): Plan => withSettings(plan, { survives: true, endsAt: undefined });

/** The same plan, which ends at this violation. It survives the others as before. */
export const endingAt = (plan: Plan, violation: SeenViolation): Plan => withSettings(plan, { endsAt: keyOf(violation) });

/** The key in a saved plan has its secrets hidden. */
const isKey = (key: string, saved = ''): boolean => (saved.includes('[redacted]') ? matchesPattern(saved, key) : key === saved);

export const isSurvived = ({ survives, endsAt }: ProgramSettings, violation: SeenViolation): boolean =>
  survives === true && !isKey(keyOf(violation), endsAt);
