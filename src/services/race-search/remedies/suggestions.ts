/** The remedies that need a change of the service's logic, and so cannot be tried. None advises what the steps show to be there already. */
import { blocksInsert } from '../../dependencies/index.ts';
import type { ServiceStep } from '../../steps/index.ts';
import { type BlamedPair, hasKeys, outlineOfStep, remediesOf, type Suggestion } from '../../stores/index.ts';
import { differingFacts } from '../causes/damage.ts';
import { type Diagnosis, damagingStepOf, type RaceKind } from '../causes/diagnosis.ts';
import {
  columnWritesOf,
  inOneTransaction,
  isAtomicUpdate,
  isSameStatement,
  mention,
  mentionIn,
  overwrites,
  subjectOf,
} from '../terms/statements.ts';

interface Terms extends Diagnosis, BlamedPair {
  /** The damaged fields of the data that `harmful` writes, or else that data. */
  readonly fields: string;
  /** The service itself computes one of the damaged fields. */
  readonly setsDamagedField: boolean;
  /** What `harmful` writes is right, and the stale value has gone into other data. */
  readonly isDamageElsewhere: boolean;
}

/** The store's remedies if both steps went to the same store, or else the general remedies. */
const commonStoreOf = ({ first, harmful }: Terms) => remediesOf(first?.peer === harmful?.peer ? first?.peer : undefined);

/** Whether the array at that path ends with the same element twice. Mongoose gives each subdocument an `_id` of its own. */
const hasDuplicate = ({ objection }: Terms, path: string): boolean =>
  differingFacts(objection).extra.some(({ value }) => {
    const array = path.split('.').reduce<unknown>((parent, key) => Object(parent)[key], value);
    const textOf = (element: unknown): string => JSON.stringify(element, (key, field) => (key === '_id' ? undefined : field));
    return Array.isArray(array) && new Set(array.map(textOf)).size < array.length;
  });

const TIMESTAMP = /(_at|At|_time|Time)$/;

/** Whether its condition tests a column that it changes. */
const isConditional = (write: ServiceStep): boolean =>
  outlineOfStep(write).filterNames.some((name) => columnWritesOf(write).some(({ column }) => `${name}.`.startsWith(`${column}.`)));

/** Null unless the database has already turned the write of one call down. */
function checkResult(terms: Terms): Suggestion | null {
  const { party, other, harmful, later } = terms;
  const isRefused = [party, other].some(({ path }) => path.findLast((step) => harmful && isSameStatement(harmful, step))?.rowCount === 0);
  const advice = `In the slower request, ${later} already changes nothing. Check its result before the request has any other effect.`;
  const retry = `The slower request fails at ${later}, because the data has changed. Catch that error, and start again at ${terms.earlier}.`;
  return isRefused ? ['check-result', terms.objection.kind === 'error' ? retry : advice + claimFirst(terms)] : null;
}

/** An outside call between a check and its write would still be made twice. */
function claimFirst({ party: { path }, first, harmful }: Terms): string {
  const between = first && harmful ? path.slice(path.indexOf(first), path.indexOf(harmful)) : [];
  const effect = between.find(({ writes, isInTransaction }) => writes.length > 0 && !isInTransaction);
  return effect === undefined ? '' : ` Do that before ${mention(effect)}.`;
}

function sharedLock(terms: Terms): Suggestion {
  const { extent, otherOperation, first } = terms;
  const lock = first?.kind === 'lock' ? 'one wider lock' : 'a lock';
  return (
    commonStoreOf(terms).replaceLock?.(terms) ?? ['lock', `Keep ${lock} ${extent}, and let each ${otherOperation} take the same lock.`]
  );
}

function conditionalUpdate(terms: Terms): Suggestion {
  const { earlier, later, first, harmful } = terms;
  const joined = remediesOf(first?.peer).joinCheckAndWrite?.(terms);
  if (joined !== undefined) return [joined[0], joined[1] + claimFirst(terms)];
  if (harmful === undefined || first === harmful || !terms.overwritesFirst) return sharedLock(terms);
  // An insert has no condition, and an upsert whose filter fails inserts.
  if (harmful.accesses.some(({ action }) => action === 'insert') || isConditional(harmful)) return sharedLock(terms);
  const { words, guardAppend } = remediesOf(harmful.peer);
  const [example = ''] = columnWritesOf(harmful).flatMap((write) => (hasDuplicate(terms, write.column) && guardAppend?.(write)) || []);
  const advice = `Move the condition that is checked after ${earlier} into the ${words.filter} of ${later}, and refuse or retry if nothing was changed.`;
  return ['conditional-update', `${advice}${claimFirst(terms)}${example && ` ${example}`}`, 'condition'];
}

function atomicUpdate(terms: Terms): Suggestion {
  const { earlier, later, fields, first, harmful, setsDamagedField } = terms;
  if (first === harmful && terms.objection.trial.outcome.hit?.step.awaitsCommit)
    return ['conditional-update', `Add FOR UPDATE to the subquery, function or trigger that reads the old value for ${later}.`];
  if (harmful === undefined || hasKeys(harmful.peer) || (isAtomicUpdate(harmful) && !setsDamagedField)) return conditionalUpdate(terms);
  const how = isAtomicUpdate(harmful) ? 'from the stored value' : remediesOf(harmful.peer).words.compute;
  const retry = `conditional on what ${earlier} has returned, and retry if nothing was changed.`;
  const canRetry = first !== harmful && !isConditional(harmful) && !outlineOfStep(harmful).isUpsert;
  if (terms.isDamageElsewhere && !canRetry) return sharedLock(terms);
  if (terms.isDamageElsewhere) return ['conditional-update', `Make ${later} ${retry}${claimFirst(terms)}`, 'condition'];
  const alternative = canRetry ? ` Or use optimistic locking on what ${earlier} reads.` : '';
  const advice = `Let ${later} compute ${fields} ${how}, and write only what the request changes.${alternative}`;
  return isAtomicUpdate(harmful) ? ['conditional-update', advice] : ['conditional-update', advice, 'compute'];
}

/** Returns null unless the blamed write itself failed with a duplicate key. */
function duplicateKey(terms: Terms): Suggestion | null {
  const { earlier, later, first, harmful } = terms;
  const { trial, order } = terms.objection;
  const usesIn = ({ outcome }: typeof trial) => outcome.steps.filter((step) => harmful && isSameStatement(harmful, step));
  // SQLite's errors do not set `collision`, so a constraint error after the statement's first execution counts as a duplicate key.
  const failed = usesIn(trial).find(
    ({ collision, errorCode }, i) => collision === 'a duplicate key' || (i > 0 && errorCode?.includes('CONSTRAINT')),
  );
  if (failed === undefined) return null;
  const { words, abortedTransactionCode } = remediesOf(failed.peer);
  const aborts = abortedTransactionCode !== undefined && failed.isInTransaction;
  const retry = `After a duplicate key in ${later}, ${aborts ? 'roll back and ' : ''}start again at ${earlier}.`;
  // An upsert would drop a row if the serial run, too, inserts a row for each request.
  const needsBothRows = usesIn(order).filter(({ hasChangedNothing }) => !hasChangedNothing).length >= usesIn(trial).length;
  if (outlineOfStep(failed).isUpsert || needsBothRows) return ['upsert', retry];
  const onward = `take the same branch as when ${first === harmful ? 'the row exists' : `${earlier} finds the row`}`;
  const caught = `The code catches the duplicate key of ${later}, but its transaction has failed by then.`;
  if (aborts && trial.outcome.steps.some(({ errorCode }) => errorCode === abortedTransactionCode))
    return ['upsert', `${caught} Use ${words.upsert}, or a savepoint.`, 'upsert'];
  if (!aborts && trial.outcome.answers.every(({ status }) => status !== null && status < 500))
    return ['upsert', `The code already handles the duplicate key of ${later}. After that error, ${onward}.`];
  return ['upsert', `Use ${words.upsert} for ${later}. If the row already exists, ${onward}.${claimFirst(terms)}`, 'upsert'];
}

function guardedInsert({ earlier, later, first, harmful }: Terms): Suggestion {
  const check = first === harmful ? `the condition of ${earlier}` : `the check that follows ${earlier}`;
  const means = `a unique index if only one row is ever allowed, or else a counter that a conditional update raises before ${later}`;
  return ['counter', `Let the database enforce ${check}, with ${means}.`];
}

function counter(terms: Terms): Suggestion {
  const { earlier, later, fields, first, harmful } = terms;
  const source = commonStoreOf(terms).words.counter;
  return ['counter', `In ${later}, take ${fields} from ${source}, and not from ${first === harmful ? 'the existing rows' : earlier}.`];
}

function atomicWrites(terms: Terms): Suggestion {
  if (commonStoreOf(terms).replaceLock || terms.sharesTransaction) return sharedLock(terms);
  const means = remediesOf(terms.first?.peer).words.atomicWrites;
  return ['transaction', `Make ${terms.earlier} and ${terms.later} one atomic step: ${means}.`];
}

function singleRead(terms: Terms): Suggestion {
  const advice = `Get the data of ${terms.earlier} and ${terms.later} with one statement, or from one snapshot.`;
  return commonStoreOf(terms).joinReads?.(terms) ?? ['single-read', advice];
}

function completion(terms: Terms): Suggestion {
  const { earlier, later, first, harmful } = terms;
  const { completeWork } = remediesOf(first?.peer);
  if (completeWork !== undefined) return completeWork(terms);
  if (first !== undefined && first.peer === harmful?.peer && first.kind !== 'call' && !terms.sharesTransaction)
    return ['transaction', `Put ${earlier} and ${later} into one transaction.`, 'transaction'];
  return [
    'outbox',
    `Store with ${earlier} that ${later} is still due (an outbox), and let a worker or the retry repeat it, with an idempotency key, until it succeeds.`,
  ];
}

function idempotency({ later, harmful }: Terms): Suggestion {
  const unit = harmful?.job === undefined ? 'request' : 'job';
  if (harmful?.queues !== undefined && harmful.job !== undefined)
    return ['idempotency-key', `In ${later}, derive the job's id from the id of its row, or make that job skip work that is already done.`];
  if (harmful?.hasIdempotencyKey === true)
    return [
      'idempotency-key',
      `Derive the idempotency key that ${later} already sends from the ${unit} alone, so that no attempt gets a new key.`,
    ];
  const advice =
    harmful?.kind === 'call'
      ? `Send an Idempotency-Key with ${later}. Derive the key from the ${unit} or its row, so that each attempt has the same key.`
      : `Store an id of the ${unit} under a unique key, atomically with ${later}, and do nothing if that id exists.`;
  return ['idempotency-key', advice];
}

function waitForLock(terms: Terms): Suggestion {
  const hasWaited = terms.objection.trial.outcome.wasBlocked && !terms.harmful?.isDuringHold;
  return remediesOf(terms.harmful?.peer).waitForLock?.(terms, hasWaited) ?? ['busy-timeout', `Let ${terms.later} wait for the lock.`];
}

/** Suggests a fix for an expired lock or lease. A fencing token cannot stop an outside call that is already in flight. */
function fixExpiredLease(terms: Terms): Suggestion {
  const call = damagingStepOf(terms) ?? terms.harmful;
  if (call?.kind === 'call' && terms.objection.trial.outcome.stall !== undefined)
    return ['renew-lease', `Renew the lease while the work runs, or send ${mention(call)} with an idempotency key that all holders share.`];
  const [owner, refusal] = terms.kind === 'expired lock' ? ['request', 'refuse the request'] : ['worker', 'drop the result'];
  return [
    'fencing-token',
    `Let ${terms.later} check in the same atomic step that the lock still has this ${owner}'s token, and ${refusal} otherwise.`,
  ];
}

const SUGGESTIONS: { readonly [kind in RaceKind]: (terms: Terms) => Suggestion } = {
  'lost update': (terms) => checkResult(terms) ?? atomicUpdate(terms),
  'check-then-act': (terms) => checkResult(terms) ?? conditionalUpdate(terms),
  'write skew': sharedLock,
  'check-then-insert': (terms) => checkResult(terms) ?? duplicateKey(terms) ?? guardedInsert(terms),
  'duplicate number': counter,
  'stale total': sharedLock,
  'read skew': singleRead,
  'stale cache': ({ earlier, later, other }) => [
    'versioned-key',
    `Put a version into the key of ${later}. Read that version before ${earlier}, and let ${other.operation} raise it after its write.`,
  ],
  'cache cleared before commit': ({ earlier, later, harmful }) => [
    'reorder',
    `Move ${earlier} after ${harmful?.kind === 'commit' ? 'the commit of its transaction' : later}. The narrower late-fill race remains.`,
    'afterCommit',
  ],
  'separate writes': atomicWrites,
  'writes out of order': ({ earlier, later }) => [
    'outbox',
    `Keep a lock from ${earlier} until after ${later}, or let one worker pass the changes on in their order (an outbox).`,
  ],
  deadlock: avoidDeadlock,
  'locked database': waitForLock,
  'futile wait': ({ later, other }) => [
    'check-again',
    `Let the loop around ${later} begin again with its first check, in a new transaction, so that it notices the end of ${other.operation}.`,
  ],
  'expired lock': fixExpiredLease,
  'shared memory': ({ earlier, later }) => [
    'request-state',
    `Look for a variable outside the request, or a lock or setting of a shared connection, that is set before ${earlier} and used for ${later}. Keep it within the request, or guard it with a mutex.`,
  ],
  'read in earlier request': ({ earlier, later }) => [
    'check-again',
    `Repeat ${earlier} in the request that sends ${later}, under one lock, or let a constraint refuse the second write.`,
  ],
  'shared connection': () => ['request-state', 'Await nothing within a transaction, or lock a mutex around each use of the connection.'],
  'not found': sharedLock,
  'job claimed twice': (terms) => checkResult(terms) ?? atomicClaim(terms),
  'job before commit': ({ earlier, later, harmful }) => [
    'reorder',
    `Move ${earlier} after ${harmful?.kind === 'commit' ? 'the commit of its transaction' : `${later} and its commit`}.`,
    'afterCommit',
  ],
  'job never queued': ({ earlier, later }) => [
    'outbox',
    `Write an outbox row atomically with ${earlier}, and leave ${later} to a worker. Or let a sweeper queue jobs for unfinished rows.`,
  ],
  'stuck job': ({ earlier }) => [
    'sweeper',
    `Store a timestamp with ${earlier}. Let a retry or a sweeper take over rows that stay in progress too long, or mark them as failed.`,
  ],
  'late job': ({ later, other }) => [
    'check-again',
    `Pass the job only an id. Let it read the current row, and make ${later} conditional on what ${other.operation} changes, such as a status or a version.`,
  ],
  'stale replica': ({ earlier, later }) => ['read-from-primary', `Send ${later} to the primary when it follows ${earlier}.`],
  'repeated effect': idempotency,
  'unfinished work': completion,
  'repeated delivery': idempotency,
  'expired lease': fixExpiredLease,
  'retry after timeout': idempotency,
  'retry after failure': ({ earlier, later }) => [
    'retry-step',
    `Retry only ${earlier}, or store that ${later} has succeeded and skip it in the next attempt. An idempotency key also works.`,
  ],
  'retried transaction': ({ later }) => [
    'reorder',
    `Move ${later} after the commit, out of the code that is retried. Or give it an idempotency key that each attempt shares.`,
  ],
  'job on each instance': ({ later }) => [
    'claim-period',
    `Before ${later}, claim the run by inserting the job's name and period under a unique key, or run the timer in a single instance.`,
  ],
  'overlapping runs': ({ later }) => [
    'renew-lease',
    `Hold a lock that is renewed until the run ends, or claim each item with a conditional write before ${later}.`,
  ],
  'stale instance': ({ first, earlier, other }) => [
    'shared-state',
    first === undefined
      ? `For each request, read what ${other.operation} changes from the database or another shared store, and keep no copy in the instance.`
      : `Repeat ${earlier} for each request, or keep its result in a shared cache. Or let ${other.operation} tell all instances to drop their copy.`,
  ],
  'file on one disk': () => [
    'shared-state',
    'Store the file in the database or in an object store. If all instances share that folder, accept this finding.',
  ],
  'state in memory': ({ party }) => [
    'shared-state',
    `Store what ${party.operation} needs in the database. If the memory is only a cache, clear that cache on each write of the data.`,
  ],
  'cache not cleared': ({ other }) => ['clear-cache', `Let ${other.operation} delete every key that holds this data, after its commit.`],
  'replica behind': ({ rival, harmful, party }) => [
    'read-from-primary',
    rival === undefined || harmful === undefined
      ? `After a client's write, keep its reads on the primary for some seconds, or let ${party.operation} wait for the log position of that write.`
      : `Send ${mention(rival)} to the primary, because ${mention(harmful)} depends on its result.`,
  ],
  'concurrent start': ({ first, earlier }) => [
    'lock',
    `Migrate and seed once, before startup. Or hold a database lock from before ${first ? earlier : 'the first check'} until startup ends.`,
  ],
  'events out of order': ({ later }) => [
    'event-version',
    `Store the event's time or version with the row, also for a deletion, and make ${later} skip an older event. Refuse an event that comes too early. Or fetch the current state from the sender.`,
  ],
};

function avoidDeadlock({ first, harmful, earlier, later }: Terms): Suggestion {
  const waitsForGap = harmful?.accesses.some((wanted) =>
    first?.accesses.some(
      (held) => held.name === wanted.name && blocksInsert({ step: first, access: held }, { step: harmful, access: wanted }),
    ),
  );
  if (waitsForGap && (first?.isEmpty || first?.hasChangedNothing))
    return [
      'upsert',
      `When ${earlier} finds no row, it locks the gap that ${later} needs. Use one upsert, run the transaction at READ COMMITTED, or retry it after a deadlock.`,
    ];
  if (first?.accesses.some(({ lock, name }) => lock?.mode === 'shared' && harmful?.accesses.some((wanted) => wanted.name === name)))
    return ['row-lock', `Both requests take a shared lock with ${earlier}, and deadlock when they write. Use FOR UPDATE there.`];
  const statements = first === undefined || later === earlier ? later : `${earlier} and ${later}`;
  return ['sorted-rows', `Let every request lock the rows of ${statements} in the same order: by table, and then sorted by key.`];
}

function atomicClaim({ earlier, later, first }: Terms): Suggestion {
  const { claim } = remediesOf(first?.peer).words;
  return ['atomic-claim', `Replace ${earlier} and ${later} by one claim (${claim}), and do the job only after that claim.`];
}

/** `damage` is that of the conflict. */
export function suggestionFor(diagnosis: Diagnosis, damage: readonly string[]): Suggestion {
  const { first, harmful, party } = diagnosis;
  const subject = harmful === undefined ? 'the value' : subjectOf(harmful);
  const ofSetting = remediesOf(harmful?.peer).protectSetting?.(subject);
  if (ofSetting && diagnosis.kind !== 'locked database') return ofSetting;
  const greatest = first && outlineOfStep(first).greatestOf?.name;
  const writes = harmful === undefined ? [] : columnWritesOf(harmful);
  const writeOf = (field: string) => writes.find(({ column }) => field.toLowerCase().endsWith(`.${column.toLowerCase()}`));
  const fields = damage.filter((name) => `.${name.toLowerCase()}`.includes(`.${subject.toLowerCase()}.`) && !writeOf(name)?.isRelative);
  // A damaged field may be nested in a JSON column, so only the columns that the statement sets are named.
  const columns = fields.filter((name) => !TIMESTAMP.test(name) && (writes.length === 0 || writeOf(name)));
  const earlier = first === undefined ? `a pause of ${party.operation}` : mentionIn(party.path, first);
  const later = harmful === undefined ? `the rest of ${party.operation}` : mentionIn(party.path, harmful);
  return SUGGESTIONS[diagnosis.kind]({
    ...diagnosis,
    isDamageElsewhere: damage.length > 0 && !damage.some((name) => name.toLowerCase().includes(subject.toLowerCase())),
    setsDamagedField: fields.some(writeOf),
    earlier,
    later,
    extent: first === harmful ? `around ${later}` : `from ${earlier} until after ${later}`,
    otherOperation: diagnosis.other.operation,
    sharesTransaction: first !== undefined && harmful !== undefined && inOneTransaction(party.path, first, harmful),
    overwritesFirst: first !== undefined && harmful !== undefined && overwrites(harmful, first),
    fields: (diagnosis.kind === 'duplicate number' && greatest) || columns.slice(0, 3).join(' and ') || `the new values in ${subject}`,
  });
}
