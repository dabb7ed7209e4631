/** The recommended remedies of the zoo, as edits of each service's `server.js`. */
import { cpSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../../tools/modules.ts';

/** Both conflicting steps of these bugs are SQL statements of overlapping requests. The last two use SQLite. */
export const SQL_RACES: readonly string[] = [
  'wallet-top-up',
  'subscription-renewal',
  'password-overwrite',
  'json-preferences',
  'last-admin',
  'workshop-seats',
  'invoice-numbers',
  'torn-overview',
  'keyed-mutex',
  'cancelled-but-shipped',
];

type Edit = readonly [before: string | RegExp, after: string];

const LOCK_FIRST_READ: Edit = [/\((['"])(SELECT .*?)\1,/, '($1$2 FOR UPDATE$1,'];
/** Within the transaction, `sql` uses its connection. */
const FIRST_ROUTE_IN_TRANSACTION: readonly Edit[] = [
  ['import { sql }', 'import { sql, transaction }'],
  [/async ('.*?')(\(.*?\)) \{(.*?)\n {2}\},/s, '$1: $2 => transaction(async (sql) => {$3\n  }),'],
];

const ISSUE_UNDER_LOCK = `import { createPool } from 'mysql2/promise';
const pool = createPool(process.env.MYSQL_URL);
pool.on('connection', (connection) => connection.on('error', console.error));
async function issue(order) {
  const connection = await pool.getConnection();
  const sql = async (text, values) => (await connection.query({ sql: text, values, timeout: 35_000 }))[0];
  try {
    const [{ taken }] = await sql("SELECT GET_LOCK('invoices', 30) AS taken");
    if (taken !== 1) throw new Error('the lock is busy');
    return await issueWith(sql, order);
  } finally {
    await sql("SELECT RELEASE_LOCK('invoices')").then(() => connection.release(), () => connection.destroy());
  }
}
async function issueWith(sql, order)`;

/** By the service and the kind of its remedy. */
const EDITS: { readonly [serviceAndKind: string]: readonly Edit[] } = {
  'wallet-top-up row-lock': [LOCK_FIRST_READ],
  'subscription-renewal row-lock': [LOCK_FIRST_READ],
  'last-admin row-lock': [LOCK_FIRST_READ],
  'password-overwrite row-lock': [...FIRST_ROUTE_IN_TRANSACTION, LOCK_FIRST_READ],
  'json-preferences row-lock': [...FIRST_ROUTE_IN_TRANSACTION, LOCK_FIRST_READ],
  'workshop-seats parent-lock': [...FIRST_ROUTE_IN_TRANSACTION, LOCK_FIRST_READ],
  'invoice-numbers advisory-lock': [['async function issue(order)', ISSUE_UNDER_LOCK]],
  // REPEATABLE READ is the server's default.
  'torn-overview snapshot': [
    ['async (kind)', 'async (kind, sql)'],
    [
      /const checking = await.*\n.*/,
      "const [checking, savings] = await transaction(async (tx) => [await balanceOf('checking', tx), await balanceOf('savings', tx)]);",
    ],
  ],
  'duplicate-accounts unique-index': [
    [
      'serve({',
      'await accounts.createIndex({ email: 1 }, { unique: true, partialFilterExpression: { email: { $exists: true } } });\nserve({',
    ],
    [
      'new Date() });',
      "new Date() }).catch((error) => (error.code === 11000 ? refuse(409, 'this address is taken') : Promise.reject(error)));",
    ],
  ],
};

/** Returns the program of an edited copy, or null if no edits are known for that remedy. */
export function writeRemedied(service: string, kind: string): string | null {
  const edits = EDITS[`${service} ${kind}`];
  if (edits === undefined) return null;
  const zoo = join(root, '.lightcone', 'remedied', service);
  rmSync(zoo, { recursive: true, force: true });
  for (const part of ['support', join('buggy', service)]) cpSync(join(import.meta.dirname, part), join(zoo, part), { recursive: true });
  const server = join(zoo, 'buggy', service, 'server.js');
  writeFileSync(
    server,
    edits.reduce((code, [before, after]) => code.replace(before, after), readFileSync(server, 'utf8')),
  );
  return join(zoo, 'buggy', service, 'program.js');
}
