/**
 * Under contention, a service may reject a request but still return status 200, as GraphQL does.
 * Such a response has a shape, a message or a result code that appears in no serial run.
 */
import type { Answer } from '../../../experiments/index.ts';
import type { ServiceStep } from '../../../steps/index.ts';
import type { Access } from '../../../wire/index.ts';
import { answerOf, type Trial } from '../../effects/effects.ts';
import { expand, fieldOf, leavesOf } from '../../effects/values.ts';
import { EXCUSES } from '../../terms/excuse-table.ts';

const CONFLICT = 409;

/** The sorted field paths of the answer's body. Boolean fields include their value. */
export const fieldsOf = ({ body }: Answer): readonly string[] =>
  [...leavesOf(expand(body), '')].map(([path, [text]]) => (text === 'true' || text === 'false' ? `${path}=${text}` : path)).sort();

const formOf = (answer: Answer): string => [answer.status, ...fieldsOf(answer)].join();

/** Whether the answer equals a successful answer, except that fewer than half of the fields are missing. A client sees no refusal. */
function onlyLacksFields(answer: Answer, success: Answer): boolean {
  const [own, usual] = [leavesOf(expand(answer.body), ''), leavesOf(expand(success.body), '')];
  const isRepeated = [...own].every(([path, texts]) => String(usual.get(path)) === String(texts));
  return answer.status === success.status && isRepeated && 2 * own.size > usual.size;
}

/**
 * Whether a field has the same value in all serial answers, but a different value in `answer`.
 * Values with digits may be ordinary data, so they count only in fields that are named like a result code.
 */
function changesConstant(answer: Answer, serialAnswers: readonly Answer[]): boolean {
  const serialLeaves = serialAnswers.map(({ body }) => leavesOf(expand(body), ''));
  return [...leavesOf(expand(answer.body), '')].some(([path, texts]) => {
    const [usual, ...others] = new Set(serialLeaves.map((leaves) => leaves.get(path)?.join()));
    if (usual === undefined || others.length > 0 || texts.length > 1 || texts[0] === usual) return false;
    return !/\d/.test(usual) || EXCUSES['unusual-answer'].words.code.test(fieldOf(path));
  });
}

/** Whether the answer is an HTML page or a redirect. Replay omits the text shown to the user, which may be an error message. */
const hidesText = (answer: Answer): boolean => /^\.(page=true|location)$/.test(fieldsOf(answer).join());

/**
 * Whether the update checks a column that it also changes.
 * `SET id = 1 WHERE id = 1`, which some ORMs generate, does not count as a change.
 */
const isCompareAndSet = ({ readColumns, columnWrites = [], where }: Access): boolean =>
  columnWrites.some(
    ({ column, value, isRelative }) => !isRelative && readColumns?.includes(column) && !where[column]?.includes(String(value)),
  );

const isFailedCompareAndSet = ({ errorCode, accesses }: ServiceStep): boolean =>
  errorCode === undefined && accesses.some((access) => !access.writes && isCompareAndSet(access));

/** Returns a copy of the trial with unusual successful answers marked as refused. Returns null if no answer is unusual, or all are. */
export function withUnusualAnswersRefused(trial: Trial, serialRuns: readonly Trial[]): Trial | null {
  const isUnusual = (answer: Answer): boolean => {
    const serialAnswers = serialRuns.flatMap((run) => answerOf(run, answer.id) ?? []);
    const hasUsualForm = serialAnswers.some((other) => formOf(other) === formOf(answer) || onlyLacksFields(answer, other));
    const mayHideRefusal =
      hidesText(answer) && trial.outcome.steps.some((step) => step.call === `${answer.id}` && isFailedCompareAndSet(step));
    return answer.ok && (!hasUsualForm || changesConstant(answer, serialAnswers) || mayHideRefusal);
  };
  const { answers } = trial.outcome;
  if (!answers.some(isUnusual) || answers.every(isUnusual)) return null;
  const refused = answers.map((answer) => (isUnusual(answer) ? { ...answer, ok: false, status: CONFLICT, error: 'refused' } : answer));
  return { ...trial, outcome: { ...trial.outcome, answers: refused } };
}
