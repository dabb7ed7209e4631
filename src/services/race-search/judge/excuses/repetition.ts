/**
 * Rules for a run with the effects of a serial run, in which more calls were acknowledged. Either the calls only asked for the same end
 * state, or the further call has got something that was already used up.
 */

import { intersects, nameOfFact } from '../../../dependencies/index.ts';
import type { Answer, Outcome } from '../../../experiments/index.ts';
import { embeddedRunOf, hasKeys, isEmbedded } from '../../../stores/index.ts';
import { answerOf, type Effects, operationOf, type Trial } from '../../effects/effects.ts';
import { changedFields, type Fact, factsOfChanges } from '../../effects/facts.ts';
import { isSession } from '../../effects/leftovers.ts';
import type { Piece } from '../../effects/noise.ts';
import { expand, fieldOf, isNumber, leavesOf } from '../../effects/values.ts';
import { EXCUSES, Excuses } from '../../terms/excuse-table.ts';
import { type Amount, amountsIn, numberIn } from './amounts.ts';

const WORDS = EXCUSES['same-end-state'].words;
const SHORTEST_SECRET = 4;
const UNAUTHORIZED = 401;

const requestLineOf = ({ requests }: Answer): string => requests.at(-1)?.split(' HTTP/', 1)[0] ?? '';
const requestBodyOf = ({ requests }: Answer): string => requests.at(-1)?.split('\r\n\r\n')[1] ?? '';
const textsOf = (answer: Answer): readonly string[] => [...leavesOf(expand(answer.body), '').values()].flat();

const askedNumbersOf = (answer: Answer): readonly number[] =>
  [...leavesOf(expand(requestBodyOf(answer)), '').values()].flat().filter(isNumber).map(Number);

const writesTo = ({ steps }: Outcome, fact: Fact): number =>
  steps.filter(
    ({ kind, writes, hasChangedNothing }) => kind !== 'commit' && hasChangedNothing !== true && intersects(writes, [nameOfFact(fact)]),
  ).length;

/** The answer contains something that is no longer stored. */
function handsOut(answer: Answer, facts: readonly Fact[]): boolean {
  const gone = facts.flatMap((fact) => {
    const erased =
      fact.kind === 'deleted'
        ? fact.value
        : changedFields(fact).map((name) => (fact.value[name] == null ? (fact.before?.[name] ?? null) : null));
    return [...leavesOf(erased, '').values()].flat();
  });
  const isGiven = (text: string): boolean =>
    text.length >= SHORTEST_SECRET && gone.includes(text) && !answer.requests.join().includes(text);
  return textsOf(answer).some(isGiven);
}

/** A row or key was deleted with its balance, and the call names that amount, or it was all that the key held. */
function spendsDeletedAmount(answer: Answer, facts: readonly Fact[]): boolean {
  const named = [...textsOf(answer).filter(isNumber).map(Number), ...askedNumbersOf(answer)];
  const isSpent = ({ store, keyColumns }: Fact, field: string, amount: number): boolean =>
    amount > 1 && (hasKeys(store) || (named.includes(amount) && !keyColumns.includes(field) && !WORDS.reference.test(field)));
  return facts.some(
    (fact) =>
      fact.kind === 'deleted' &&
      Object.entries(fact.value).some(([field, value]) => isNumber(value) && isSpent(fact, field, Number(value))),
  );
}

/** The answer contains a value that was generated for it and is stored nowhere, such as a signed token. */
function hasNewToken({ noise }: Effects, { experiment, outcome }: Trial, answer: Answer): boolean {
  const known = JSON.stringify([outcome.prefixChanges, outcome.changes, answer.requests]);
  const isNew = ({ kind, text }: Piece): string => (kind === 'token' && !known.includes(text) ? '' : text);
  return [...leavesOf(expand(answer.body), `answer ${operationOf(experiment, answer)}.body`)].some(
    ([path, texts]) => !WORDS.tracing.test(fieldOf(path)) && texts.some((text) => noise.mask(text, path, isNew) !== text),
  );
}

/** Whether all calls sent a field's old token, and that field then got a newly generated token, in the same row or another row. */
function replacesSentToken({ noise }: Effects, answers: readonly Answer[], facts: readonly Fact[]): boolean {
  const [before, after] = [new Map<string, string[]>(), new Map<string, string[]>()];
  for (const fact of facts) {
    leavesOf(fact.before, fact.scope, before);
    leavesOf(fact.value, fact.scope, fact.kind === 'deleted' ? before : after);
  }
  const tokensIn = (texts: readonly string[] = [], path: string): readonly string[] => texts.flatMap((text) => noise.tokensOf(text, path));
  const isSent = (token: string): boolean => answers.every(({ requests }) => requests.join().includes(token));
  return [...before].some(([path, texts]) => {
    const old = tokensIn(texts, path);
    return old.some(isSent) && tokensIn(after.get(path), path).some((token) => !old.includes(token));
  });
}

/** Whether the previous call changed the same number. If so, the operation counts or spends rather than sets a final value. */
function isChangedByEachCall({ fact, field }: Amount, { noise }: Effects, { experiment: { prefix, calls }, outcome }: Trial): boolean {
  const rowOf = ({ title, keyColumns, value }: Fact): string => JSON.stringify([title, keyColumns.map((column) => value[column])]);
  if (!calls.some(({ operation }) => operation === prefix.at(-1)?.operation)) return false;
  const earlier = amountsIn(noise, factsOfChanges(outcome.prefixChanges, 0, new Excuses()));
  return earlier.some((each) => each.field === field && rowOf(each.fact) === rowOf(fact));
}

/** A number that ends at 0 or has one digit may be a reset count, a flag or a state, unless its decrease shows up elsewhere. */
function mayBeEndState(
  { fact, field, from, to = '' }: Amount,
  answers: readonly Answer[],
  facts: readonly Fact[],
  all: readonly Amount[],
): boolean {
  const [before, after] = [numberIn(from ?? '0'), numberIn(to)];
  // A new key that expires marks an allowance for that time.
  if ((after !== 0 && !/^\d \d$/.test(`${before} ${after}`)) || (fact.kind === 'inserted' && fact.expires)) return false;
  const sent = facts.flatMap(({ kind, value }) => (kind === 'called' ? [...leavesOf(value, '').values()].flat() : []));
  const named = [...[...sent, ...answers.flatMap(textsOf)].map(numberIn), ...answers.flatMap(askedNumbersOf)];
  const stored = all.flatMap((other) => (other.fact === fact ? [] : Math.abs(numberIn(other.to ?? '') - numberIn(other.from ?? '0'))));
  const spent = before - after;
  // Selling the last item looks like clearing a flag. Only the column's name tells them apart.
  if (spent > 0 && WORDS.supply.test(field)) return false;
  // A decrease that equals 1 or the row's key could match by chance.
  const isDistinctive = spent > 0 && spent !== 1 && !fact.keyColumns.some((column) => Number(fact.value[column]) === spent);
  return !(isDistinctive && [...named, ...stored].includes(spent));
}

/** `order` has the same effects as `trial`. */
export function isExcusedRepetition(effects: Effects, trial: Trial, order: Trial, excuses: Excuses): boolean {
  const acknowledged = trial.outcome.answers.filter(({ ok }) => ok);
  if (acknowledged.length <= order.outcome.answers.filter(({ ok }) => ok).length) return false;
  const surplus = acknowledged.filter(({ id }) => answerOf(order, id)?.ok !== true).map((answer) => operationOf(trial.experiment, answer));
  const alike = acknowledged.filter((answer) => surplus.includes(operationOf(trial.experiment, answer)));
  const answers = alike.length > 1 ? alike : acknowledged;
  const { request } = EXCUSES.removal.words;
  const isRemoval = answers.every((answer) => request.test(operationOf(trial.experiment, answer)) || request.test(requestLineOf(answer)));
  const facts = effects.factsOf(trial);
  const hasCollision = trial.outcome.steps.some(({ collision }) => collision !== null);
  const isWrittenByEach = ({ fact }: Amount): boolean => !hasCollision && writesTo(trial.outcome, fact) > writesTo(order.outcome, fact);
  // A number in a new row is a starting value, unless the calls have asked for it. The simulator misses SQLite's ignored inserts.
  const isStartingValue = ({ fact: { kind, store }, to }: Amount): boolean =>
    kind === 'inserted' &&
    !hasKeys(store) &&
    ((isEmbedded(store) && !trial.outcome.steps.some(embeddedRunOf)) ||
      !answers.every((answer) => askedNumbersOf(answer).includes(Number(to))));
  const isOfSession = ({ fact }: Amount): boolean =>
    trial.experiment.start !== undefined && isSession(fact) && excuses.allows('session-store');
  const all = amountsIn(effects.noise, facts);
  const isUsedUp = (amount: Amount): boolean => !mayBeEndState(amount, answers, facts, all) || isChangedByEachCall(amount, effects, trial);
  const amounts = all.filter((amount) => !isStartingValue(amount) && !isOfSession(amount) && isUsedUp(amount));
  // An amount may be part of a row or follow from a state that only one of the calls has written, as a count of likes does.
  const followsOtherChange = (amount: Amount): boolean =>
    facts.some((fact) => fact.kind === 'deleted' || (fact.kind === 'inserted' && (!hasKeys(fact.store) || fact !== amount.fact))) ||
    (isRemoval && amount.hasOtherChanges);
  if (amounts.some((amount) => !followsOtherChange(amount) || isWrittenByEach(amount))) return false;
  const areEqual = new Set(answers.map(({ requests }) => requests.join())).size === 1;
  const isDelete = answers.every((answer) => requestLineOf(answer).startsWith('DELETE '));
  const getsSomething = (answer: Answer): boolean =>
    handsOut(answer, facts) || spendsDeletedAmount(answer, facts) || hasNewToken(effects, trial, answer);
  const getsNothing = (answer: Answer): boolean => textsOf(answer).every((text) => ['', 'true', 'false'].includes(text));
  if (areEqual && isDelete && answers.every(getsNothing) && excuses.allows('repeated-delete')) return true;
  const isIgnored = effects.hasOnlyExcludedEffects(trial) && trial.outcome.changes.length === order.outcome.changes.length;
  if (isIgnored && areEqual && !answers.some(getsSomething)) return true;
  if (isRemoval) return excuses.allows('removal');
  // The first call has replaced its credential, and each call has asked for a new token of its own.
  if (order.outcome.answers.some(({ status }) => status === UNAUTHORIZED) && replacesSentToken(effects, answers, facts)) return false;
  // Without any stored effect, nothing shows an end state for which both calls could have asked.
  return areEqual && facts.length > 0 && !answers.some(getsSomething) && excuses.allows('same-end-state');
}
