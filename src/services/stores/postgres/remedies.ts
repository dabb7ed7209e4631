/** The remedies of races in PostgreSQL. */
import type { Condition } from '../../wire/index.ts';
import type { StoreRemedies, Veto } from '../remedies.ts';
import { type Dialect, quoteText, REPEATABLE_READ, SQL_WORDS, sqlConstraint, sqlIndex, vetoOfEmptyDefault } from '../sql/remedies.ts';

/** The simulator's stand-in carries out one transaction at a time. */
export const STAND_IN_HAS_NO_LOCKS = 'Locks can only be tried on a real PostgreSQL.';

/** Finds a policy that hides rows by a column outside the key, or by the whole row (attribute 0). */
function vetoOfRowPolicy(table: string, key: readonly Condition[]): Veto {
  const sql = `SELECT 1 FROM pg_policy p JOIN pg_depend d ON classid = 'pg_policy'::regclass AND objid = p.oid AND refobjid = polrelid
    LEFT JOIN pg_attribute ON attrelid = polrelid AND attnum = refobjsubid
    WHERE polrelid = ${quoteText(table)}::regclass AND polcmd IN ('r', '*')
    AND (attname NOT IN (${key.map(({ column }) => quoteText(column.name))}) OR polqual::text LIKE '%:varattno 0 %')`;
  return { sql, reason: 'a row policy limits the check to some rows, such as those of one tenant, but the index would cover all rows' };
}

const dialect: Dialect = {
  server: 'postgres',
  quote: '"',
  vetoesOf: (table, key, name) => ({ veto: vetoOfEmptyDefault(table, key), policyVeto: vetoOfRowPolicy(name, key) }),
};

export const remedies: StoreRemedies = {
  words: SQL_WORDS,
  abortedTransactionCode: '25P02',
  uniqueIndex: (rule) => sqlIndex(dialect, rule),
  forbidNegative: (place, table, column) => sqlConstraint(dialect, place, table, column),
  locks: {
    server: 'postgres',
    serializable: { statement: 'SET TRANSACTION ISOLATION LEVEL SERIALIZABLE', errorCode: '40001' },
    advisoryLock: (name) => ({ take: `SELECT pg_advisory_xact_lock(hashtext('${name}'))` }),
    beginSnapshot: ({ readsSnapshot }, areInOneTransaction) =>
      areInOneTransaction ? (readsSnapshot ? null : [REPEATABLE_READ]) : ['BEGIN ISOLATION LEVEL REPEATABLE READ'],
  },
};
