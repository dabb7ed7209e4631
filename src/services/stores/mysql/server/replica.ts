/** A read replica of the temporary MariaDB or MySQL. A replica reaches its primary only by TCP, so its relay listens on loopback. */
import { once } from 'node:events';
import { rmSync } from 'node:fs';
import { type AddressInfo, createServer, type Server } from 'node:net';
import { join } from 'node:path';
import type { Connection } from 'mysql2/promise';
import { getOrCreate } from '../../../../base/core/index.ts';
import type { Keeper, KeptProcess, ServerSpec } from '../../shared/server.ts';
import { TemporaryReplica } from '../../shared/temporary-replica.ts';
import { type Backend, connectAs, type Query, queryOn } from './backend.ts';
import { countLockWaits } from './lock-waits.ts';
import type { Account } from './server-login.ts';

const YEAR_SECONDS = 31_536_000;
const FIRST_EVENT_OFFSET = 4;
/** Skipped time and a held stream must not end the replication. */
const REPLICA_SETTINGS = { server_id: 4242, read_only: true, event_scheduler: 'OFF', slave_net_timeout: YEAR_SECONDS };
/** With parallel replication workers, MySQL reports its position only a few times a second. */
const MYSQL_REPLICA_SETTINGS = { loose_replica_parallel_workers: 0 };
/** For the primary and the replica. Services wait for their commits by GTID, which MariaDB always has. */
export const MYSQL_GTID_SETTINGS = { gtid_mode: 'ON', enforce_gtid_consistency: 'ON' };
/** The states in SHOW PROCESSLIST of a session that sleeps or waits for a log position. */
const WAITS_FOR_POSITION = /GTID|to advance position|^User sleep/;

export const socketIn = (folder: string): string => join(folder, 'mysql.sock');

interface Primary extends Pick<Backend, 'isMariadb' | 'administrator' | 'serviceAccount'> {
  readonly folder: string;
  /** Starts a server in `folder` with these further settings, and waits until the account can log in. */
  launchIn(folder: string, settings: ServerSpec['settings'], account: Account): Promise<KeptProcess>;
}

export class MysqlReplica extends TemporaryReplica {
  readonly address = { socketPath: socketIn(this.folder) };
  readonly #primary: Primary;
  /** The word for the primary in statements. */
  readonly #source: 'MASTER' | 'SOURCE';
  readonly #sessions = new Map<string, Promise<Connection>>();
  #listener: Promise<Server> | undefined;
  #account: Account;

  constructor(keeper: Keeper, primary: Primary) {
    super(keeper, 'mysql', socketIn(primary.folder));
    this.#primary = primary;
    this.#source = primary.isMariadb ? 'MASTER' : 'SOURCE';
    this.#account = primary.administrator;
  }

  /** Calls `startWith`, and logs in as `account`, because the administrator's account does not exist before the first start. */
  async startAs(account: Account, launchPrimary: () => Promise<KeptProcess>): Promise<KeptProcess> {
    const { folder, isMariadb, administrator, serviceAccount } = this.#primary;
    this.#account = account;
    const primary = await this.startWith(join(folder, 'data'), launchPrimary);
    this.#account = administrator;
    // These privileges would allow writes despite `read_only`.
    const privileges = `SUPER, ${isMariadb ? 'READ_ONLY ADMIN' : 'CONNECTION_ADMIN'}`;
    for (const host of ['%', 'localhost']) await this.#onReplica(`REVOKE ${privileges} ON *.* FROM ?@?`, [serviceAccount.user, host]);
    return primary;
  }

  countWaits(): Promise<number> {
    const query = this.#session('waits', this.folder);
    return countLockWaits(query, this.#primary.serviceAccount.user, this.isHeld ? WAITS_FOR_POSITION : undefined);
  }

  protected async launch(): Promise<KeptProcess> {
    const [{ isMariadb, launchIn }, source] = [this.#primary, this.#source];
    this.#listener ??= this.#listen();
    const { port } = (await this.#listener).address() as AddressInfo;
    // This file holds the server's UUID, which must differ from the primary's.
    rmSync(join(this.data, 'auto.cnf'), { force: true });
    const process = await launchIn(this.folder, { ...REPLICA_SETTINGS, ...(!isMariadb && MYSQL_REPLICA_SETTINGS) }, this.#account);
    // The primary has begun a new log file at its start, so that file has every change since the data was copied.
    const { file } = await this.#readPosition();
    const options = {
      HOST: '127.0.0.1',
      PORT: port,
      USER: this.#account.user,
      LOG_FILE: file,
      LOG_POS: FIRST_EVENT_OFFSET,
      HEARTBEAT_PERIOD: 0,
      // MariaDB 11.4 verifies the certificate by default, which fails for an account without a password.
      SSL: 0,
      SSL_VERIFY_SERVER_CERT: 0,
    };
    const assignments = Object.keys(options).map((name) => `${source}_${name} = ?`);
    await this.#onReplica(`CHANGE ${isMariadb ? '' : 'REPLICATION'} ${source} TO ${assignments.join()}`, Object.values(options));
    await this.#onReplica('START REPLICA');
    // A replica of MariaDB has no GTID position before its first transaction.
    await this.#onPrimary('FLUSH PRIVILEGES');
    return process;
  }

  protected async markPosition(): Promise<() => Promise<boolean>> {
    const { file, offset } = await this.#readPosition();
    return async () => {
      const [{ events = null } = {}] = await this.#onReplica(`SELECT ${this.#source}_POS_WAIT(?, ?, 1) AS events`, [file, offset]);
      if (events !== null && Number(events) >= 0) return true;
      const [status] = await this.#onReplica('SHOW REPLICA STATUS');
      const problem = status?.Last_SQL_Error || status?.Last_IO_Error;
      if (problem || events === null) throw new Error(String(problem || 'the replication has been stopped'));
      return false;
    };
  }

  protected closeSessions(): void {
    for (const session of this.#sessions.values()) session.then((connection) => connection.end()).catch(() => undefined);
    this.#sessions.clear();
  }

  async close(): Promise<void> {
    await this.stop();
    (await this.#listener)?.close();
  }

  async #listen(): Promise<Server> {
    const server = (await this.keeper.serverFence?.listenBeside(this.folder)) ?? createServer().listen(0, '127.0.0.1');
    if (!server.listening) await once(server, 'listening');
    return server.on('connection', this.relay.accept).unref();
  }

  async #readPosition(): Promise<{ readonly file: unknown; readonly offset: unknown }> {
    // MySQL 8.4 has only the second statement.
    const [status] = await this.#onPrimary('SHOW MASTER STATUS').catch(() => this.#onPrimary('SHOW BINARY LOG STATUS'));
    return { file: status?.File, offset: status?.Position };
  }

  readonly #onPrimary: Query = (sql, values) => this.#session('primary', this.#primary.folder)(sql, values);
  readonly #onReplica: Query = (sql, values) => this.#session('replica', this.folder)(sql, values);

  /** Connects at the first statement. Skipped time must not end the session, and the replica must not log transactions of its own. */
  #session(purpose: string, folder: string): Query {
    const connect = async (): Promise<Connection> => {
      const connection = await connectAs({ socketPath: socketIn(folder) }, this.#account);
      await connection.query(`SET wait_timeout = ${YEAR_SECONDS}, sql_log_bin = ${Number(folder !== this.folder)}`);
      return connection;
    };
    return async (sql, values) => queryOn(await getOrCreate(this.#sessions, purpose, connect))(sql, values);
  }
}
