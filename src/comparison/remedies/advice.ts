/** The cause and the remedies of one finding, and how far their trials have come. */
import type { Conflict } from '../causes/conflicts.ts';
import type { Trial } from '../effects/effects.ts';
import type { Survey } from '../survey/survey.ts';
import { causeOf } from './cause-words.ts';
import { type Diagnosis, diagnose } from './diagnosis.ts';
import { lockRemedies } from './lock-remedies.ts';
import type { Candidate, Cause, Remedy } from './remedy.ts';
import { checkConstraint, uniqueIndex } from './schema-remedies.ts';
import { outlineOfStep } from './statements.ts';
import { suggestionFor } from './suggestions.ts';

export type TrialResult = Pick<Remedy, 'status' | 'result'>;

const PENDING: TrialResult = { status: 'pending', result: 'The command with --only tries it.' };
const NEEDS_CODE: TrialResult = { status: 'not-tried', result: 'It needs a change of the code.' };

/** A count may be compared with a limit that is 1 only in the data of the test. A lock on the row with that limit is right for any limit. */
function candidatesOf(diagnosis: Diagnosis): readonly Candidate[] {
  const locks = lockRemedies(diagnosis);
  const outline = diagnosis.first && outlineOfStep(diagnosis.first);
  const mayHaveLimit = outline?.isAggregate === true || outline?.conditions?.length === 1;
  const preferred = locks.filter(({ kind }) => kind === 'parent-lock' && mayHaveLimit);
  return [...new Set([...preferred, uniqueIndex(diagnosis), checkConstraint(diagnosis), ...locks])].filter((each) => each !== null);
}

export class Advice {
  readonly conflict: Conflict;
  readonly diagnosis: Diagnosis;
  readonly cause: Cause;
  /** The runs that the calls have alone, without any remedy. */
  readonly solos: readonly Trial[];
  readonly #suggestion: Remedy;
  readonly #untried: Candidate[];
  readonly #tried: Remedy[] = [];

  constructor(survey: Survey, conflict: Conflict, solos: readonly Trial[]) {
    this.conflict = conflict;
    this.solos = solos;
    this.diagnosis = diagnose(survey, conflict, solos);
    this.cause = causeOf(this.diagnosis);
    this.#untried = [...candidatesOf(this.diagnosis)];
    const [kind, advice] = suggestionFor(this.diagnosis, conflict.damage);
    this.#suggestion = { kind, advice, code: [], ...NEEDS_CODE };
  }

  /** Undefined once a remedy works, or all have been tried. */
  get next(): Candidate | undefined {
    return this.#tried.some(({ status }) => status === 'works') ? undefined : this.#untried[0];
  }

  /** Takes the result for `next`. */
  note(result: TrialResult): void {
    this.#tried.push(remedyOf(this.#untried.shift() as Candidate, result));
  }

  get remedies(): readonly Remedy[] {
    const all = [...this.#tried, ...(this.next === undefined ? [] : [remedyOf(this.next, PENDING)])];
    const best = all.find(({ status }) => status === 'works') ?? all.find(({ status }) => status !== 'fails');
    // A better UPDATE needs no lock, so it is worth knowing beside a lock that works.
    const suggests =
      best?.status !== 'works' || ['lost update', 'check-then-act'].includes(this.cause.kind) || this.#suggestion.kind === 'upsert';
    return [
      ...(best === undefined ? [] : [best]),
      ...(suggests ? [this.#suggestion] : []),
      ...all.filter(({ status }) => status === 'fails'),
    ];
  }
}

const remedyOf = ({ patch: _, ...text }: Candidate, result: TrialResult): Remedy => ({ ...text, ...result });
