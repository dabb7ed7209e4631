/** The remedies of races in SQLite, whose only lock is that of the whole database. */
import type { BlamedPair, StoreRemedies, Suggestion } from '../remedies.ts';
import { type Dialect, quoteText, SQL_WORDS, sqlIndex } from '../sql/remedies.ts';

/** With a shared cache, even BEGIN IMMEDIATE fails without waiting. */
const SHARED_CACHE_ERROR = 'SQLITE_LOCKED';
/** The source files whose drivers set a busy timeout by default. */
const HAS_DEFAULT_TIMEOUT = /\.(py|php|java|kt)$/;

const dialect: Dialect = {
  server: 'sqlite',
  quote: '"',
  pathOf: ({ name }) => [name],
  literalOf: (value) => (/^\d+$/.test(value) ? value : quoteText(value)),
};

function waitForLock({ earlier, later, first, harmful }: BlamedPair, hasWaited: boolean): Suggestion {
  if (harmful?.errorCode === SHARED_CACHE_ERROR)
    return ['private-cache', 'Open the database without `cache=shared`, whose locks ignore the timeout.'];
  if (first?.isInTransaction) return ['immediate-transaction', `Begin the transaction of ${earlier} with BEGIN IMMEDIATE.`, 'immediate'];
  if (first)
    return [
      'close-cursor',
      `Close the cursor of ${earlier}, or fetch all its rows, before ${later}. If that write depends on the read, run both after BEGIN IMMEDIATE, or the error becomes wrong data.`,
    ];
  if (/journal_mode/i.test(harmful?.text ?? ''))
    return ['busy-timeout', 'Set the busy timeout first, and the journal mode only once, at the start.'];
  const letRun = harmful?.sqlite?.isSynchronous
    ? 'Await nothing within a transaction'
    : 'Use a busy handler that lets other threads run, such as `busy_handler_timeout` in Ruby';
  const advice = hasWaited
    ? `The wait for the lock may stop the thread that has the lock. ${letRun}. Otherwise raise the busy timeout.`
    : 'Send `PRAGMA busy_timeout = 5000` first on each connection.';
  return ['busy-timeout', advice];
}

export const remedies: StoreRemedies = {
  words: { ...SQL_WORDS, store: 'SQLite' },
  storesBooleansAsNumbers: true,
  uniqueIndex: (rule) => sqlIndex(dialect, rule),
  writeLock(first, lockedOut) {
    if (lockedOut?.errorCode === SHARED_CACHE_ERROR) return null;
    const file = first.line?.file ?? '';
    const timeout = file.endsWith('.rb') ? 'Before Rails 8, use a busy handler that sleeps in Ruby.' : 'Set PRAGMA busy_timeout.';
    const noAwait = first.sqlite?.isSynchronous ? ' If requests share the connection, do not await inside the transaction.' : '';
    return { statement: 'BEGIN IMMEDIATE', ...(!HAS_DEFAULT_TIMEOUT.test(file) && { followUp: timeout + noAwait }) };
  },
  waitForLock,
  // A pragma has no WHERE clause, and cannot compute.
  protectSetting: (name) =>
    name === 'pragma_user_version'
      ? ['immediate-transaction', 'Read and set user_version in one transaction that begins with BEGIN IMMEDIATE.', 'immediate']
      : null,
};
