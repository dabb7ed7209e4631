/** Differences from a serial run that correct services have too: the traces of contention, of recovery and of caching. */
import { groupBy } from '../../core/index.ts';
import { withoutValues } from '../../traffic/index.ts';
import type { Difference, Line } from './difference.ts';
import { type Fact, mapFact } from './facts.ts';
import { fieldOf, leavesOf } from './values.ts';

export interface Circumstances {
  /** A fault was injected. */
  readonly isDisturbed: boolean;
  /** The client has repeated its operation. */
  readonly isRetried: boolean;
  /** A request was delivered again. Counters of attempts then have rules of their own. */
  readonly isRedelivered: boolean;
  /** A call was not acknowledged. */
  readonly hasRefusal: boolean;
}

const VERSION_FIELD = /^(__v|_?rev|(lock_?|row_?)?version|revision)$/i;
const ATTEMPTS_FIELD = /attempt|retr(y|ies|ied)|^tries$|deliveries|conflicts/i;
const RECOVERY_FIELD =
  /last_?error|^error|lease|lock(ed)?_?(at|until|by|token)|claimed_?(at|until)|recover|fenc|(run|visible|available)_?(at|after)/i;
const PROCESS_FIELD =
  /^(worker|instance|host|pid|node|server|consumer|pod)_?(id|name)?$|(locked|leased|claimed|processed|handled|served)_?by$/i;
const STATUS_FIELD = /status|state|outcome|result|action|event|type/i;
const GIVEN_UP = /fail|cancel|abort|expired|void|reject|denied|refus|conflict|releas|refund|revers|compensat|abandon|supersed|duplicate/i;
const COMPENSATING_CALL = /^DELETE |refund|cancel|void|release|revers/i;
/** A POST that only asks. */
const QUERY = /\/(search|query|quotes?|lookup|validate|verify|token)$/i;
const CREDENTIAL_TABLE = /token|verification|session|otp|nonce/i;
const NOTIFICATION = /mail|smtp|sendgrid|postmark|resend|twilio|notif|sms|slack|push|analytics|metrics|track|hook|\blogs?\b/i;

const sumOf = (facts: readonly Fact[], path: string): number =>
  facts
    .flatMap(({ value, scope }) => leavesOf(value, scope).get(path) ?? [])
    .reduce((sum, text) => sum + (Number(text) || Number(text === 'true')), 0);

/** Replaces the names of instances, and the ids of stubs. */
export function withoutNames(facts: readonly Fact[], names: ReadonlySet<string>): readonly Fact[] {
  const replace = (text: string): string => text.replace(/[\w-]+/g, (word) => (names.has(word) ? '<name>' : word));
  return facts.map((fact) => mapFact(fact, (value) => (typeof value === 'string' ? replace(value) : value)));
}

/** Removes what records how the work was done, and not what was done. */
export function withoutBookkeeping(
  actual: readonly Fact[],
  expected: readonly Fact[],
  { isDisturbed, isRedelivered, hasRefusal }: Circumstances,
): readonly [readonly Fact[], readonly Fact[]] {
  const isBookkeeping = (fact: Fact, path: string, value: unknown): boolean => {
    const field = fieldOf(path);
    if (VERSION_FIELD.test(field)) return fact.kind === 'updated' || (isDisturbed && sumOf(actual, path) >= sumOf(expected, path));
    // Fewer attempts than in a serial run are a lost update, as of a count of failed logins.
    if (ATTEMPTS_FIELD.test(field) && !isRedelivered) return isDisturbed || sumOf(actual, path) >= sumOf(expected, path);
    if (PROCESS_FIELD.test(field))
      return (
        field === 'pid' ||
        (typeof value === 'string' && (value.includes('<name>') || (value.length >= 8 && withoutValues(value) !== value)))
      );
    return isDisturbed && RECOVERY_FIELD.test(field);
  };
  const permanent = new Set(actual.flatMap(({ expires, store, title }) => (store === 'redis' && !expires ? title : [])));
  // A request that fails still uses up its rate limit, and may leave a lock that expires.
  const clean = (facts: readonly Fact[]): readonly Fact[] =>
    facts
      .filter(({ expires, kind, title }) => !expires || kind === 'deleted' || permanent.has(title) || !(isDisturbed || hasRefusal))
      .map((fact) => mapFact(fact, (value, path) => (isBookkeeping(fact, path, value) ? undefined : value)));
  return [clean(actual), clean(expected)];
}

const isGivenUp = ({ fact, leaves }: Line): boolean =>
  fact.kind === 'inserted' && [...leaves].some(([path, text]) => STATUS_FIELD.test(fieldOf(path)) && GIVEN_UP.test(text));

/** Its client never got it, and it expires. */
const isUnusedCredential = ({ fact }: Line): boolean =>
  fact.kind === 'inserted' && CREDENTIAL_TABLE.test(fact.place) && Object.keys(fact.value).some((name) => /expir/i.test(name));

/** Each compensating call cancels another extra call to its host. */
function compensatedCalls(extra: readonly Line[]): readonly Line[] {
  const calls = extra.filter(({ fact }) => fact.kind === 'called');
  return [...groupBy(calls, ({ fact }) => fact.place).values()].flatMap((lines) => {
    const compensating = lines.filter(({ fact }) => COMPENSATING_CALL.test(fact.title));
    return 2 * compensating.length === lines.length ? lines : [];
  });
}

/** The lines of a difference that do no harm. */
export function harmlessLines(
  { extra, missing, expected }: Difference,
  { isDisturbed, isRetried, hasRefusal }: Circumstances,
): ReadonlySet<Line> {
  const isCached = ({ fact }: Line): boolean => fact.expires && fact.kind !== 'deleted';
  const isEvicted = ({ fact }: Line): boolean =>
    fact.expires && fact.kind === 'deleted' && missing.some((line) => isCached(line) && line.fact.place === fact.place);
  // Nobody can send a message exactly once.
  const isRepeatedMessage = ({ fact, text }: Line): boolean =>
    isDisturbed &&
    fact.kind === 'called' &&
    (NOTIFICATION.test(fact.title) || QUERY.test(fact.title)) &&
    expected.some((line) => line.text === text);
  return new Set([
    ...missing.filter(
      (line) => isCached(line) && !extra.some((other) => other.fact.kind !== 'deleted' && other.fact.place === line.fact.place),
    ),
    ...extra.filter(
      (line) =>
        isEvicted(line) ||
        isRepeatedMessage(line) ||
        (isRetried && isUnusedCredential(line)) ||
        ((isDisturbed || hasRefusal) && isGivenUp(line)),
    ),
    ...compensatedCalls(extra),
  ]);
}
