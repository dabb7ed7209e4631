/** Rules for what correct services leave behind too: the traces of contention, of recovery and of caching. */

import { groupBy } from '../../../base/core/index.ts';
import { intersects, nameOfFact } from '../../dependencies/index.ts';
import type { Outcome } from '../../experiments/index.ts';
import { hasKeys } from '../../stores/index.ts';
import { withoutValues } from '../../wire/index.ts';
import { EXCUSES, type ExcuseId, type Excuses } from '../terms/excuse-table.ts';
import type { Difference, Line } from './difference.ts';
import { type Fact, mapFact } from './facts.ts';
import { fieldOf, leavesOf } from './values.ts';

export interface Circumstances {
  /** A fault was injected. */
  readonly isDisturbed: boolean;
  /** No answer was lost: the service received the answer to each outside call, or was still waiting for the answer. */
  readonly losesNoAnswer?: boolean;
  /** A second call ran while the holder of an expired lock was still working, so the lock did not serialize their outside calls. */
  readonly hasTwoHolders?: boolean;
  /** The holder of an expired lease has written nothing after its outside call. */
  readonly isFenced?: boolean;
  /** The client has repeated its operation. */
  readonly isRetried: boolean;
  /** A request was delivered again. Counters of attempts then have rules of their own. */
  readonly isRedelivered: boolean;
  /** The requests come from a recording, so nobody has chosen to send them twice from one browser. */
  readonly isRecorded: boolean;
  /** A recorded request that fills a cache was sent again after all calls. */
  readonly hasLaterReads?: boolean;
  /** A call was not acknowledged. */
  readonly hasRefusal: boolean;
  /** What the calls store when each runs alone and succeeds. */
  readonly successes: readonly Fact[];
  /** The keys that reading operations fill, by their patterns. */
  readonly caches: ReadonlySet<string>;
  readonly pageTables: ReadonlySet<string>;
  readonly excuses: Excuses;
}

const sumOf = (facts: readonly Fact[], path: string): number =>
  facts
    .flatMap(({ value, scope }) => leavesOf(value, scope).get(path) ?? [])
    .reduce((sum, text) => sum + (Number(text) || Number(text === 'true')), 0);

/** Replaces the names of instances, and the ids of stubs. */
export function withoutNames(facts: readonly Fact[], names: ReadonlySet<string>, excuses: Excuses): readonly Fact[] {
  const replace = (text: string): string =>
    text.replace(/[\w-]+/g, (word) => (names.has(word) && excuses.allows('assigned-name') ? '<name>' : word));
  return facts.map((fact) => mapFact(fact, (value) => (typeof value === 'string' ? replace(value) : value)));
}

/** A session is in a table or under a key of its own, or it is an entry in a table that serves as a cache. */
export function isSession({ place, expires, value, keyColumns }: Fact): boolean {
  const { words } = EXCUSES['session-store'];
  const hasField = (pattern: RegExp): boolean => Object.keys(value).some((name) => pattern.test(name));
  if (words.place.test(place)) return expires || hasField(words.field);
  return words.cache.test(place) && keyColumns.some((column) => words.cacheKey.test(String(value[column])));
}

/** Removes what records how the work was done, and not what was done. */
export function withoutBookkeeping(
  actual: readonly Fact[],
  expected: readonly Fact[],
  { isDisturbed, isRedelivered, isRecorded, hasRefusal, excuses }: Circumstances,
): readonly [readonly Fact[], readonly Fact[]] {
  const excuseOf = (fact: Fact, path: string, value: unknown): ExcuseId | null => {
    const field = fieldOf(path);
    const isNamedLike = (id: 'version-field' | 'attempts-field' | 'process-field' | 'recovery-field'): boolean =>
      EXCUSES[id].words.field.test(field);
    const hasGrown = (): boolean => sumOf(actual, path) >= sumOf(expected, path);
    if (isNamedLike('version-field')) return fact.kind === 'updated' || (isDisturbed && hasGrown()) ? 'version-field' : null;
    // Fewer attempts than in a serial run are a lost update, as of a count of failed logins.
    if (isNamedLike('attempts-field') && !isRedelivered) return isDisturbed || hasGrown() ? 'attempts-field' : null;
    if (!isNamedLike('process-field')) return isDisturbed && isNamedLike('recovery-field') ? 'recovery-field' : null;
    const isGenerated = typeof value === 'string' && (value.includes('<name>') || (value.length >= 8 && withoutValues(value) !== value));
    return field === 'pid' || isGenerated ? 'process-field' : null;
  };
  const permanent = new Set(actual.flatMap(({ expires, store, title }) => (hasKeys(store) && !expires ? title : [])));
  const isLeftover = ({ expires, kind, title }: Fact): boolean =>
    expires && kind !== 'deleted' && !permanent.has(title) && (isDisturbed || hasRefusal) && excuses.allows('expiring-leftover');
  const clean = (facts: readonly Fact[]): readonly Fact[] =>
    facts
      .filter((fact) => !(isRecorded && isSession(fact) && excuses.allows('session-store')) && !isLeftover(fact))
      .map((fact) =>
        mapFact(fact, (value, path) => {
          const excuse = excuseOf(fact, path, value);
          return excuse !== null && excuses.allows(excuse) ? undefined : value;
        }),
      );
  return [clean(actual), clean(expected)];
}

/** A word marks a row as given up only if no successful call stores that word. */
function isGivenUp({ fact, leaves }: Line, successes: readonly Fact[]): boolean {
  const { field, value } = EXCUSES['given-up-row'].words;
  const isOfSuccess = (path: string, text: string): boolean =>
    successes.some((success) => leavesOf(success.value, success.scope).get(path)?.includes(text));
  return (
    fact.kind === 'inserted' &&
    [...leaves].some(([path, text]) => field.test(fieldOf(path)) && value.test(text) && !isOfSuccess(path, text))
  );
}

function isCredential({ fact }: Line): boolean {
  const { table, field } = EXCUSES['unused-credential'].words;
  return fact.kind === 'inserted' && table.test(fact.place) && Object.keys(fact.value).some((name) => field.test(name));
}

/** Each compensating call cancels another extra call to its host. A call that a success makes too compensates nothing. */
function compensatedCalls(extra: readonly Line[], { successes, excuses }: Circumstances): readonly Line[] {
  const compensates = ({ fact: { title } }: Line): boolean => EXCUSES['compensated-call'].words.call.test(title);
  const isOfSuccess = ({ fact }: Line): boolean => successes.some(({ title }) => title === fact.title);
  const calls = extra.filter(({ fact }) => fact.kind === 'called');
  return [...groupBy(calls, ({ fact }) => fact.place).values()].flatMap((lines) =>
    2 * lines.filter(compensates).length === lines.length && !lines.every(isOfSuccess) && excuses.allows('compensated-call') ? lines : [],
  );
}

/** Whether the runs have changed different rows of a table from which `SKIP LOCKED` hands out any free row. */
export function hasSkippedRow({ steps }: Outcome, { extra, missing }: Difference): boolean {
  const pools = steps.flatMap(({ accesses, reads }) => (accesses.some(({ lock }) => lock?.ifLocked === 'skip') ? reads : []));
  const rowOf = ({ fact }: Line): string => `${fact.place} ${fact.keyColumns.map((key) => fact.value[key])}`;
  const isOfPool = ({ fact }: Line): boolean => fact.kind !== 'inserted' && intersects(pools, [nameOfFact(fact)]);
  return extra.some((line) => isOfPool(line) && !missing.map(rowOf).includes(rowOf(line)));
}

/** The lines of a difference that are excused. */
export function excusedLines({ extra, missing, expected }: Difference, circumstances: Circumstances): ReadonlySet<Line> {
  const { isDisturbed, isRetried, hasRefusal, successes, caches, pageTables, excuses } = circumstances;
  const isCached = ({ fact }: Line): boolean => fact.expires && fact.kind !== 'deleted';
  const mayBeMissing = ({ fact }: Line): boolean => excuses.allows(caches.has(fact.place) ? 'cache-miss' : 'missing-expiring-key');
  const isEvicted = ({ fact }: Line): boolean =>
    fact.expires && fact.kind === 'deleted' && missing.some((line) => isCached(line) && line.fact.place === fact.place);
  const isReplaced = ({ fact }: Line): boolean => extra.some((other) => other.fact.kind !== 'deleted' && other.fact.place === fact.place);
  const isRepeatedCall = ({ fact: { kind, title }, text }: Line): boolean =>
    isDisturbed &&
    !circumstances.hasTwoHolders &&
    kind === 'called' &&
    expected.some((line) => line.text === text) &&
    ((!circumstances.losesNoAnswer && EXCUSES['repeated-notification'].words.call.test(title) && excuses.allows('repeated-notification')) ||
      (EXCUSES['repeated-query'].words.afterFault.test(title) && excuses.allows('repeated-query')));
  const lines = [...extra, ...missing];
  const hasSameReads = circumstances.hasLaterReads === true && lines.every(({ fact }) => fact.kind !== 'read');
  // If the later read used this key, that read would have filled the key in the serial run too.
  const isNeverRead = (line: Line): boolean =>
    isCached(line) && caches.has(line.fact.place) && !missing.some(({ fact }) => fact.title === line.fact.title);
  const isOfPage = ({ fact }: Line): boolean => fact.kind === 'inserted' && pageTables.has(fact.place);
  if (hasRefusal && lines.length > 0 && lines.every(isOfPage) && excuses.allows('page-row')) return new Set(lines);
  // A row that a job marked as failed is not missing. But if the client retried, the retry must produce the row of a successful call.
  const isMarkedAsFailed = ({ fact }: Line): boolean =>
    fact.kind === 'inserted' && extra.some((line) => line.fact.title === fact.title && isGivenUp(line, successes));
  const mayGiveUp = isDisturbed && !isRetried && !hasRefusal;
  return new Set([
    ...missing.filter((line) => isCached(line) && !isReplaced(line) && mayBeMissing(line)),
    ...missing.filter((line) => mayGiveUp && isMarkedAsFailed(line) && excuses.allows('given-up-row')),
    ...extra.filter(
      (line) =>
        (isEvicted(line) && mayBeMissing(line)) ||
        (hasSameReads && isNeverRead(line) && excuses.allows('unread-key')) ||
        isRepeatedCall(line) ||
        (circumstances.isFenced && line.fact.kind === 'called' && excuses.allows('call-in-flight')) ||
        (isRetried && isCredential(line) && excuses.allows('unused-credential')) ||
        ((isDisturbed || hasRefusal) && isGivenUp(line, successes) && excuses.allows('given-up-row')),
    ),
    ...compensatedCalls(extra, circumstances),
  ]);
}
