/** PostgreSQL servers and PgBouncer for the drills. The role `watcher` has `pg_monitor`, and logs in by SCRAM. */
import { execFileSync } from 'node:child_process';
import { appendFileSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { LightconeError } from '../../../src/base/core/index.ts';
import { findBinary, systemNamed, withPostgres } from '../../../src/clusters/adapters/index.ts';
import type { ManagedProcess } from '../../../src/clusters/nemesis/index.ts';
import { pgbouncer } from '../../servers.ts';
import { programOf } from './programs.ts';
import type { Stage } from './stage.ts';

const postgres = systemNamed('postgres');
const USER = 'postgres';
const QUERY_MS = 30_000;
export const PASSWORD = 'example';

const SETTINGS = [
  "listen_addresses = '127.0.0.1'",
  "unix_socket_directories = ''",
  'fsync = off',
  'shared_buffers = 16MB',
  'wal_keep_size = 256MB',
  'wal_level = logical',
];
const ACCESS = ['host all,replication postgres 127.0.0.1/32 trust', 'host all all 127.0.0.1/32 scram-sha-256'];

export const missingPrograms = (): readonly string[] =>
  [...postgres.requires, pgbouncer].filter((requirement) => findBinary(requirement) === null).map(({ binary }) => binary);

export class PostgresServer {
  readonly port: number;
  readonly #stage: Stage;
  #process: ManagedProcess | null = null;

  private constructor(stage: Stage, port: number) {
    this.#stage = stage;
    this.port = port;
    stage.atEnd(() => this.stop());
  }

  /** A new cluster with the table `t`. */
  static async primary(stage: Stage): Promise<PostgresServer> {
    const server = new PostgresServer(stage, await stage.ports.take());
    await server.initialise();
    return server;
  }

  get node(): string {
    return `127.0.0.1:${this.port}`;
  }

  get #name(): string {
    return `postgres-${this.port}`;
  }

  get data(): string {
    return this.#stage.path(this.#name);
  }

  address(user = 'watcher'): string {
    return `postgres://${user}@${this.node}`;
  }

  /** Starts with an empty data directory. */
  async initialise(): Promise<void> {
    rmSync(this.data, { recursive: true, force: true });
    await this.#tool('initdb', ['-N', '-U', USER, '-A', 'trust', '--locale', 'C', '-D', this.data]);
    appendFileSync(`${this.data}/postgresql.conf`, `${SETTINGS.join('\n')}\n`);
    writeFileSync(`${this.data}/pg_hba.conf`, `${ACCESS.join('\n')}\n`);
    await this.start();
    // The default of PostgreSQL 13 is MD5.
    await this.sql(
      `SET password_encryption = 'scram-sha-256'; CREATE ROLE watcher LOGIN PASSWORD '${PASSWORD}' IN ROLE pg_monitor; CREATE TABLE t (v text)`,
    );
  }

  /** A new standby that streams from this server. */
  async standby(...settings: readonly string[]): Promise<PostgresServer> {
    const standby = new PostgresServer(this.#stage, await this.#stage.ports.take());
    await standby.#tool('pg_basebackup', [
      '-N',
      '-R',
      '-c',
      'fast',
      '-h',
      '127.0.0.1',
      '-p',
      String(this.port),
      '-U',
      USER,
      '-D',
      standby.data,
    ]);
    appendFileSync(`${standby.data}/postgresql.auto.conf`, `${settings.join('\n')}\n`);
    await standby.start();
    await standby.streams();
    return standby;
  }

  async start(): Promise<void> {
    await this.spawn();
    await this.until('true');
  }

  /** Does not wait for an answer. */
  async spawn(): Promise<void> {
    this.#process = await this.#stage.start(
      this.#name,
      programOf('postgres', 'postgres'),
      ['-D', this.data, '-p', String(this.port)],
      USER,
    );
  }

  /** Copies its files during a restart. Returns the function that restarts it from that copy. */
  async coldCopy(): Promise<() => Promise<void>> {
    const copy = `${this.data}-copy`;
    await this.stop();
    // Unlike `cpSync`, this keeps the owner.
    execFileSync('cp', ['-a', this.data, copy]);
    await this.start();
    return async () => {
      await this.stop();
      rmSync(this.data, { recursive: true });
      renameSync(copy, this.data);
      await this.start();
    };
  }

  /** Starts a stopped primary as a standby of its successor. */
  async startAsStandby(source: PostgresServer): Promise<void> {
    writeFileSync(`${this.data}/standby.signal`, '');
    appendFileSync(`${this.data}/postgresql.auto.conf`, `primary_conninfo = 'host=127.0.0.1 port=${source.port} user=${USER}'\n`);
    await this.start();
  }

  /** A fast shutdown. */
  async stop(): Promise<void> {
    if (this.#process?.running !== true) return;
    this.resume();
    await this.#stage.processes.stop(this.#name, 2000, 'SIGINT');
  }

  kill(): Promise<void> {
    return this.#stage.processes.kill(this.#name);
  }

  /** Freezes all its processes, so that its connections stay open. */
  pause(): void {
    this.#stage.processes.pause(this.#name);
  }

  resume(): void {
    this.#stage.processes.resume(this.#name);
  }

  /** Runs each text as the superuser, and returns the first value of the last. Throws LC_ENVIRONMENT. */
  async sql(...texts: readonly string[]): Promise<string | null> {
    const result = await withPostgres(
      { host: '127.0.0.1', port: this.port },
      { user: USER, database: 'postgres' },
      QUERY_MS,
      async (query) => {
        let value: string | null = null;
        for (const text of texts) value = (await query(text))[0]?.[0] ?? null;
        return value;
      },
    );
    if ('value' in result) return result.value;
    throw new LightconeError('LC_ENVIRONMENT', `${this.node} answers ${result.code} (${result.message}) to ${texts.join('; ')}`);
  }

  /** Runs statements that may wait until the drill ends. */
  runInBackground(...texts: readonly string[]): void {
    this.sql(...texts).catch(() => null);
  }

  /** Freezes a session during `commit_delay`, when it holds the lock for writing WAL. That has the effect of a disk that hangs. */
  async hangWal(): Promise<void> {
    const insert = "INSERT INTO t VALUES ('x')";
    await this.set('fsync', 'on');
    this.runInBackground("SET application_name = 'slow'; SET commit_delay = 100000; SET commit_siblings = 0", ...Array(300).fill(insert));
    await this.until("EXISTS (SELECT FROM pg_stat_activity WHERE application_name = 'slow')");
    const pid = Number(await this.sql("SELECT pid FROM pg_stat_activity WHERE application_name = 'slow'"));
    await this.#stage.until('a commit waits for the WAL', async () => {
      process.kill(pid, 'SIGSTOP');
      this.runInBackground(insert);
      const waiting = await this.sql('SELECT pg_sleep(0.5)', "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'WALWrite'");
      if (waiting === '0') process.kill(pid, 'SIGCONT');
      return waiting !== '0';
    });
  }

  /** Waits until an SQL condition holds. */
  until(condition: string): Promise<void> {
    return this.#stage.until(`${condition} at ${this.node}`, async () => (await this.sql(`SELECT ${condition}`)) === 't');
  }

  streams(): Promise<void> {
    return this.until("EXISTS (SELECT FROM pg_stat_wal_receiver WHERE status = 'streaming')");
  }

  /** Changes a setting of the server, and waits until new sessions have it. */
  async set(name: string, value: string): Promise<void> {
    await this.sql(`ALTER SYSTEM SET ${name} = '${value}'`, 'SELECT pg_reload_conf()');
    await this.until(`current_setting('${name}') = '${value}'`);
  }

  follow(source: PostgresServer, host = '127.0.0.1'): Promise<void> {
    return this.set('primary_conninfo', `host=${host} port=${source.port} user=${USER}`);
  }

  async detach(): Promise<void> {
    await this.set('primary_conninfo', '');
    await this.until('NOT EXISTS (SELECT FROM pg_stat_wal_receiver)');
  }

  async promote(): Promise<void> {
    await this.sql('SELECT pg_promote()');
  }

  /** Waits until this standby has replayed all that the source has now. */
  async catchUp(source: PostgresServer): Promise<void> {
    await this.until(`pg_last_wal_replay_lsn() >= '${await source.sql('SELECT pg_current_wal_flush_lsn()')}'`);
  }

  /** Commits a row five times a second until the drill ends, as an application that overrides a read-only default. */
  keepWriting(): void {
    const timer = setInterval(() => void this.sql("BEGIN READ WRITE; INSERT INTO t VALUES ('x'); COMMIT").catch(() => null), 200);
    this.#stage.atEnd(() => clearInterval(timer));
  }

  /** Starts PgBouncer in transaction mode in front of this server. Returns the watcher's address there. */
  async pooler(password = PASSWORD): Promise<string> {
    const stage = this.#stage;
    const port = await stage.ports.take();
    const users = stage.write(`users-${port}`, `"watcher" "${password}"\n`);
    const settings = [
      'listen_addr = 127.0.0.1',
      `listen_port = ${port}`,
      'unix_socket_dir =',
      'auth_type = scram-sha-256',
      `auth_file = ${users}`,
      'pool_mode = transaction',
    ];
    const file = stage.write(
      `pooler-${port}.ini`,
      ['[databases]', `postgres = host=127.0.0.1 port=${this.port}`, '[pgbouncer]', ...settings, ''].join('\n'),
    );
    await stage.start(`pooler-${port}`, findBinary(pgbouncer) as string, [file], USER);
    await stage.until('PgBouncer listens', () => readFileSync(stage.path(`pooler-${port}.log`), 'utf8').includes('process up'));
    return `postgres://watcher@127.0.0.1:${port}`;
  }

  async #tool(name: string, args: readonly string[]): Promise<void> {
    const owner = `${name}-${this.port}`;
    const { code } = await (await this.#stage.start(owner, programOf('postgres', name), args, USER)).exited;
    if (code !== 0) throw new LightconeError('LC_ENVIRONMENT', `${name} failed: ${readFileSync(this.#stage.path(`${owner}.log`), 'utf8')}`);
  }
}
