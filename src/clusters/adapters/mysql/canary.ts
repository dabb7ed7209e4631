/** The canary's row in MySQL or MariaDB. */
import type { CanaryServer } from '../canary.ts';
import { beforehand, type Functions, ok, Refused } from '../completion.ts';
import { deadlineClient } from '../deadline-client.ts';
import { always, Deadline, type Patience } from '../patience.ts';
import type { SystemClient } from '../system.ts';
import { type MysqlRow, MysqlSession } from './session.ts';

const TABLE = 'lightcone.registers';
/** The table has not been replicated to this server yet, or is gone. */
const MISSING: readonly string[] = ['MYSQL_1049', 'MYSQL_1146'];

/** A statement goes on waiting for a lock after its client has gone. Without a limit, such statements would take all connections. */
async function open(server: CanaryServer, patience: Patience): Promise<MysqlSession> {
  const session = await MysqlSession.connect(server, patience);
  try {
    await session.query('SET SESSION autocommit = 1, lock_wait_timeout = 1, innodb_lock_wait_timeout = 1');
    return session;
  } catch (error) {
    await session.close();
    throw error;
  }
}

async function readValue(query: (sql: string) => Promise<readonly MysqlRow[]>): Promise<string | null | undefined> {
  try {
    return (await query(`SELECT value FROM ${TABLE} WHERE name = 'canary'`))[0]?.value ?? null;
  } catch (error) {
    if (error instanceof Refused && MISSING.includes(error.code)) return undefined;
    throw error;
  }
}

export function mysqlCanary(server: CanaryServer, timeoutMs: number): SystemClient {
  const deadline = new Deadline(timeoutMs);
  let session: MysqlSession | null = null;
  const query = async (sql: string): Promise<readonly MysqlRow[]> => {
    if (session?.isOpen !== true) session = await beforehand(open(server, deadline.left));
    return await session.query(sql);
  };
  const functions: Functions = {
    async read() {
      const value = await readValue(query);
      if (value === undefined) throw new Refused('NO_CANARY_TABLE', true);
      return ok(value === null ? null : Number(value));
    },
    async write({ value }) {
      await query(`INSERT INTO ${TABLE} VALUES ('canary', ${Number(value)}) ON DUPLICATE KEY UPDATE value = ${Number(value)}`);
      return ok();
    },
  };
  return deadlineClient(functions, deadline, () => session?.close());
}

/** Creates only what is missing, because `IF NOT EXISTS` is replicated even if it does nothing. */
export async function makeMysqlCanaryTable(server: CanaryServer, timeoutMs: number): Promise<void> {
  const session = await open(server, always(timeoutMs));
  try {
    if ((await readValue((sql) => session.query(sql))) !== undefined) return;
    await session.query('CREATE DATABASE IF NOT EXISTS lightcone');
    await session.query(`CREATE TABLE IF NOT EXISTS ${TABLE} (name VARCHAR(64) PRIMARY KEY, value BIGINT NOT NULL) ENGINE = InnoDB`);
  } finally {
    await session.close();
  }
}

/** `'watcher'`, as GRANT takes it. */
export const mysqlAccount = (user = 'root'): string => `'${user.replaceAll('\\', '\\\\').replaceAll("'", "''")}'`;

export const mysqlCanaryGrant = ({ user }: CanaryServer, code: string): string | undefined =>
  code === 'MYSQL_1044' || code === 'MYSQL_1142'
    ? `GRANT CREATE, SELECT, INSERT, UPDATE ON lightcone.* TO ${mysqlAccount(user)}`
    : undefined;
