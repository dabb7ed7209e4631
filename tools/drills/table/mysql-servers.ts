/** MySQL and MariaDB servers with GTID replication, for the drills. The user `watcher` has only the privileges that the guide names. */
import { mkdirSync, readFileSync, rmSync } from 'node:fs';
import { createConnection } from 'mysql2/promise';
import { LightconeError } from '../../../src/base/core/index.ts';
import { findBinary } from '../../../src/clusters/adapters/index.ts';
import { condaBinary, mariadb } from '../../further-servers.ts';
import type { Stage } from './stage.ts';

export type Flavour = 'mysql' | 'mariadb';
export const PASSWORD = 'example';

export const serverBinary = (flavour: Flavour): string | null => (flavour === 'mysql' ? condaBinary('mysql') : findBinary(mariadb));

const COMMON = ['--innodb-buffer-pool-size=16M', '--innodb-flush-log-at-trx-commit=0', '--sync-binlog=0', '--skip-name-resolve'];
const ROOT = process.getuid?.() === 0 ? ['--user=root'] : [];
const OWN: { readonly [flavour in Flavour]: readonly string[] } = {
  mysql: ['--gtid-mode=ON', '--enforce-gtid-consistency=ON', '--mysqlx=OFF', '--performance-schema=OFF', '--innodb-redo-log-capacity=8M'],
  mariadb: ['--innodb-log-file-size=4M'],
};

/** Accounts are made outside the binary log, so that every server starts with an empty history. */
const accounts = (flavour: Flavour): readonly string[] => [
  'SET sql_log_bin = 0',
  ...['admin', 'watcher', 'guest'].map((user) => `CREATE USER IF NOT EXISTS '${user}'@'%' IDENTIFIED BY '${PASSWORD}'`),
  "GRANT ALL ON *.* TO 'admin'@'%' WITH GRANT OPTION",
  `GRANT PROCESS, ${flavour === 'mysql' ? 'REPLICATION CLIENT' : 'SLAVE MONITOR'} ON *.* TO 'watcher'@'%'`,
  "GRANT CREATE, SELECT, INSERT, UPDATE ON lightcone.* TO 'watcher'@'%'",
  'CREATE DATABASE IF NOT EXISTS app',
  'CREATE TABLE IF NOT EXISTS app.t (id BINARY(16) PRIMARY KEY)',
];

const ADMIN = { host: '127.0.0.1', user: 'admin', password: PASSWORD, allowPublicKeyRetrieval: true };

export const INSERT = "INSERT INTO app.t VALUES (UNHEX(REPLACE(UUID(), '-', '')))";

export class MysqlServer {
  readonly port: number;
  readonly #stage: Stage;
  readonly #flavour: Flavour;
  readonly #settings: readonly string[];

  private constructor(stage: Stage, flavour: Flavour, port: number, settings: readonly string[]) {
    this.#stage = stage;
    this.#flavour = flavour;
    this.port = port;
    this.#settings = settings;
  }

  static async start(stage: Stage, flavour: Flavour, ...settings: readonly string[]): Promise<MysqlServer> {
    const server = new MysqlServer(stage, flavour, await stage.ports.take(), settings);
    await server.initialise();
    return server;
  }

  get #name(): string {
    return `${this.#flavour}-${this.port}`;
  }

  address(user = 'watcher'): string {
    return `${this.#flavour}://${user}@127.0.0.1:${this.port}`;
  }

  /** Starts with an empty data directory. */
  async initialise(): Promise<void> {
    const data = this.#stage.path(this.#name);
    const binary = serverBinary(this.#flavour) as string;
    rmSync(data, { recursive: true, force: true });
    // A starting server deletes the temporary files that it finds.
    mkdirSync(`${data}-tmp`, { recursive: true });
    const common = ['--no-defaults', `--datadir=${data}`, `--tmpdir=${data}-tmp`, ...ROOT, ...COMMON, ...OWN[this.#flavour]];
    const [tool, last] = this.#flavour === 'mysql' ? [binary, '--initialize-insecure'] : ['mariadb-install-db', '--skip-test-db'];
    const owner = `install-${this.port}`;
    const { code } = await (await this.#stage.start(owner, tool, [...common, last])).exited;
    if (code !== 0) throw new LightconeError('LC_ENVIRONMENT', `${tool} failed: ${readFileSync(this.#stage.path(`${owner}.log`), 'utf8')}`);
    const init = this.#stage.write(`${this.#name}.sql`, accounts(this.#flavour).join(';\n').concat(';\n'));
    const own = [`--port=${this.port}`, `--server-id=${this.port}`, `--socket=${data}.sock`, `--init-file=${init}`];
    await this.#stage.start(this.#name, binary, [...common, ...own, '--bind-address=127.0.0.1', '--log-bin=binlog', ...this.#settings]);
    await this.#stage.until(`${this.#name} answers`, async () => (await this.sql('SELECT 1')).length === 1);
  }

  /** Runs the statements in one session as the administrator, and returns the rows of the last. */
  async sql(...statements: readonly string[]): Promise<readonly { readonly [column: string]: unknown }[]> {
    const connection = await createConnection({ ...ADMIN, port: this.port });
    connection.on('error', () => undefined);
    try {
      let rows: unknown = [];
      for (const statement of statements) [rows] = await connection.query(statement);
      return Array.isArray(rows) ? rows : [];
    } finally {
      connection.destroy();
    }
  }

  /** Keeps a session open until the drill ends. */
  async hold(...statements: readonly string[]): Promise<void> {
    const connection = await createConnection({ ...ADMIN, port: this.port });
    connection.on('error', () => undefined);
    this.#stage.atEnd(() => connection.destroy());
    for (const statement of statements) await connection.query(statement);
  }

  /** `host`: the name under which this server knows its source. */
  async follow(source: MysqlServer, { delaySeconds = 0, host = '127.0.0.1', readOnly = true } = {}): Promise<void> {
    const word = this.#flavour === 'mysql' ? 'SOURCE' : 'MASTER';
    const fields = [
      `HOST = '${host}'`,
      `PORT = ${source.port}`,
      "USER = 'admin'",
      `PASSWORD = '${PASSWORD}'`,
      `DELAY = ${delaySeconds}`,
      'CONNECT_RETRY = 1',
    ];
    const list = fields.map((field) => `${word}_${field}`).join(', ');
    const change =
      this.#flavour === 'mysql'
        ? `CHANGE REPLICATION SOURCE TO ${list}, SOURCE_AUTO_POSITION = 1, GET_SOURCE_PUBLIC_KEY = 1`
        : `CHANGE MASTER TO ${list}, MASTER_USE_GTID = current_pos`;
    await this.sql('STOP REPLICA', change, 'START REPLICA', `SET GLOBAL read_only = ${Number(readOnly)}`);
    await this.#stage.until(`${this.#name} replicates`, async () => {
      const [status] = await this.sql('SHOW REPLICA STATUS');
      return (status?.Replica_IO_Running ?? status?.Slave_IO_Running) === 'Yes';
    });
  }

  /** Waits until this server has as many rows as the source has now. */
  async catchUp(source: MysqlServer): Promise<void> {
    const count = async (server: MysqlServer): Promise<number> => Number((await server.sql('SELECT count(*) AS n FROM app.t'))[0]?.n);
    const wanted = await count(source);
    await this.#stage.until(`${this.#name} has caught up`, async () => (await count(this)) >= wanted);
  }

  async promote(): Promise<void> {
    await this.sql('STOP REPLICA', 'RESET REPLICA ALL', 'SET GLOBAL read_only = 0');
  }

  /** Lets commits wait for this replica, for an hour. */
  async waitFor(replica: MysqlServer): Promise<void> {
    if (this.#flavour === 'mysql') {
      await this.sql('SET sql_log_bin = 0', "INSTALL PLUGIN rpl_semi_sync_source SONAME 'semisync_source.so'");
      await replica.sql('SET sql_log_bin = 0', "INSTALL PLUGIN rpl_semi_sync_replica SONAME 'semisync_replica.so'");
    }
    const [source, other] = this.#flavour === 'mysql' ? ['source', 'replica'] : ['master', 'slave'];
    await this.sql(`SET GLOBAL rpl_semi_sync_${source}_timeout = 3600000`, `SET GLOBAL rpl_semi_sync_${source}_enabled = 1`);
    await replica.sql(`SET GLOBAL rpl_semi_sync_${other}_enabled = 1`);
    await replica.follow(this);
  }

  /** Commits a row five times a second until the drill ends, as a user whom `read_only` does not stop. One waits for the other. */
  keepWriting(): void {
    let isBusy = false;
    const timer = setInterval(() => {
      if (isBusy) return;
      isBusy = true;
      void this.sql(INSERT)
        .catch(() => null)
        .then(() => {
          isBusy = false;
        });
    }, 200);
    this.#stage.atEnd(() => clearInterval(timer));
  }

  kill(): Promise<void> {
    return this.#stage.processes.kill(this.#name);
  }

  /** Freezes it, so that its connections stay open. */
  pause(): void {
    this.#stage.processes.pause(this.#name);
  }
}
