/**
 * The canary's row in PostgreSQL. Every name is qualified and no setting outlives its transaction, so it works through a
 * pooler in transaction mode.
 */
import type { CanaryServer } from '../canary.ts';
import { beforehand, type Functions, ok, Refused } from '../completion.ts';
import { deadlineClient } from '../deadline-client.ts';
import { always, Deadline } from '../patience.ts';
import { Reconnecting } from '../reconnecting.ts';
import type { SystemClient } from '../system.ts';
import type { Login } from './login.ts';
import { identifier, Postgres, readCommitted } from './protocol.ts';

const SCHEMA = 'lightcone';
const TABLE = `${SCHEMA}.registers`;

const loginOf = ({ user = 'postgres', database = 'postgres', password }: CanaryServer): Login => ({
  user,
  database,
  ...(password === undefined ? {} : { password }),
});

/**
 * A commit that waits for a synchronous standby keeps its locks after the client has gone. Without a limit, each later attempt
 * would wait behind it, until the canary had taken all of the server's connections.
 */
const limited = (statements: string, timeoutMs: number): string =>
  readCommitted(`SELECT set_config('lock_timeout', '${Math.ceil(timeoutMs)}', true); ${statements}`);

/** Writes a temporary file of about 60 kB. The canary's own row fits into pages that exist, so it would not notice a full disk. */
const NEEDS_SPACE = `SELECT set_config('work_mem', '64kB', true), set_config('temp_tablespaces', '', true);
  SELECT count(*) FROM generate_series(1, 4000)`;
const DISK_FULL = 'SQL_53100';
/** `log_temp_files` logs each such file. */
const WRITES_PER_SPACE_CHECK = 5;

export function postgresCanary(server: CanaryServer, timeoutMs: number): SystemClient {
  const deadline = new Deadline(timeoutMs);
  const connection = new Reconnecting(() => Postgres.connect(server, deadline.left, loginOf(server)));
  const query = async (text: string): ReturnType<Postgres['query']> => await (await connection.get()).query(limited(text, timeoutMs));
  let writes = 0;
  /** After a failure the count stays, so that each write checks again. Other refusals, such as `temp_file_limit`, say nothing. */
  const checkSpace = async (): Promise<void> => {
    if (writes % WRITES_PER_SPACE_CHECK === 0)
      await query(NEEDS_SPACE).catch((error: unknown) => {
        if (!(error instanceof Refused) || error.code === DISK_FULL) throw error;
      });
    writes++;
  };
  const functions: Functions = {
    async read() {
      const value = (await query(`SELECT value FROM ${TABLE} WHERE key = 'canary'`)).rows[0]?.[0];
      return ok(value == null ? null : Number(value));
    },
    async write({ value }) {
      await beforehand(checkSpace());
      await query(`INSERT INTO ${TABLE} VALUES ('canary', '${Number(value)}') ON CONFLICT (key) DO UPDATE SET value = EXCLUDED.value`);
      return ok();
    },
  };
  return deadlineClient(functions, deadline, () => connection.close());
}

/** Creates only what is missing: `CREATE SCHEMA IF NOT EXISTS` needs a privilege on the database even if the schema exists. */
export async function makeCanaryTable(server: CanaryServer, timeoutMs: number): Promise<void> {
  const session = await Postgres.connect(server, always(timeoutMs), loginOf(server));
  try {
    const [schema, table] = (await session.query(`SELECT to_regnamespace('${SCHEMA}'), to_regclass('${TABLE}')`)).rows[0] ?? [];
    const create = `${schema == null ? `CREATE SCHEMA ${SCHEMA}; ` : ''}CREATE TABLE ${TABLE} (key text PRIMARY KEY, value text)`;
    if (table == null) await session.query(limited(create, timeoutMs));
  } finally {
    session.close();
  }
}

export function postgresCanaryGrant(server: CanaryServer, code: string): string | undefined {
  const user = identifier(loginOf(server).user);
  if (code === 'SQL_42501')
    return `CREATE SCHEMA ${SCHEMA} AUTHORIZATION ${user}; if it exists: GRANT USAGE, CREATE ON SCHEMA ${SCHEMA} TO ${user}; GRANT ALL ON ALL TABLES IN SCHEMA ${SCHEMA} TO ${user}`;
  // The canary does not write at a server that is known to be read-only.
  return code === 'SQL_25006' ? `ALTER ROLE ${user} RESET default_transaction_read_only` : undefined;
}
