/** A hot standby of the temporary PostgreSQL. */
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer, Socket } from 'node:net';
import { join } from 'node:path';
import type { Client } from 'pg';
import { giveToServer } from '../../../../clusters/adapters/index.ts';
import type { Keeper, KeptProcess, ServerSpec } from '../../shared/server.ts';
import { connectTo, OpenStreams } from '../../shared/streams.ts';
import { TemporaryReplica } from '../../shared/temporary-replica.ts';
import { POSTGRES_PORT } from '../protocol/in-words.ts';
import { USUAL_DATABASE } from './cluster.ts';
import { connectSession } from './sessions.ts';

type Settings = ServerSpec['settings'];

/** For the primary and the standby. These settings override the user's settings. */
export const REPLICATION_SETTINGS = {
  // Otherwise `pg_current_wal_lsn()` may be before the commit that a service has just made.
  synchronous_commit: 'on',
  // Skipped time and a held stream must not end the replication.
  wal_sender_timeout: 0,
  wal_receiver_timeout: 0,
  // Keeps the WAL that the standby still needs.
  wal_receiver_create_temp_slot: 'on',
  // Statements wait for the replay, so a transaction that blocks the replay has to be cancelled soon.
  max_standby_streaming_delay: '1s',
};

/** A standby refuses serializable transactions, so it must not inherit that default. */
export const settingsOfStandby = ({ default_transaction_isolation: level }: Settings): Settings =>
  /serializable/i.test(String(level)) ? { default_transaction_isolation: 'repeatable read' } : {};

const SESSION_OPTIONS = '-c default_transaction_isolation=read\\ committed';
const RELAY_PORT = POSTGRES_PORT + 1;
/** The primary sends only flushed WAL. The commit of this statement flushes all earlier WAL, and changes no data. */
const FLUSH = "SELECT pg_logical_emit_message(true, 'lightcone', ''::text)";
const COUNT_WAITS = `SELECT count(*)::int FROM pg_stat_activity WHERE backend_type = 'client backend'
  AND (pid IN (SELECT pid FROM pg_locks WHERE NOT granted) OR ($1 AND wait_event IN ('PgSleep', 'WaitForWalReplay')))`;

/** Starts a server in `folder` with these further settings. */
type Launch = (folder: string, settings: Settings) => Promise<KeptProcess>;

export const socketIn = (folder: string, port = POSTGRES_PORT): string => join(folder, `.s.PGSQL.${port}`);

export class Standby extends TemporaryReplica {
  readonly #primaryFolder: string;
  readonly #launch: Launch;
  readonly #listener = createServer(this.relay.accept).unref();
  readonly #streams = new OpenStreams();
  /** One session per server, keyed by the server's folder. */
  readonly #sessions = new Map<string, Promise<Client>>();

  constructor(keeper: Keeper, primaryFolder: string, launch: Launch) {
    super(keeper, 'postgres', socketIn(primaryFolder));
    this.#primaryFolder = primaryFolder;
    this.#launch = launch;
  }

  dial(): Promise<Socket> {
    return connectTo({ path: socketIn(this.folder) });
  }

  async countWaits(): Promise<number> {
    return Number(await this.#select(this.folder, COUNT_WAITS, [this.isHeld]));
  }

  protected async launch(): Promise<KeptProcess> {
    const [relaySocket, signalFile] = [socketIn(this.folder, RELAY_PORT), join(this.data, 'standby.signal')];
    await once(this.#listener.listen(relaySocket), 'listening');
    writeFileSync(signalFile, '');
    for (const path of [relaySocket, signalFile]) giveToServer(path);
    return this.#launch(this.folder, { primary_conninfo: `host='${this.folder}' port=${RELAY_PORT} user=postgres` });
  }

  protected async markPosition(): Promise<() => Promise<boolean>> {
    const hasReplayed = async (position: unknown): Promise<boolean> =>
      (await this.#select(this.folder, 'SELECT pg_last_wal_replay_lsn() >= $1', [position])) === true;
    if (await hasReplayed(await this.#select(this.#primaryFolder, 'SELECT pg_current_wal_insert_lsn()'))) return async () => true;
    const flushed = await this.#select(this.#primaryFolder, FLUSH);
    return () => hasReplayed(flushed);
  }

  override stop(): Promise<void> {
    this.#listener.close();
    return super.stop();
  }

  protected closeSessions(): void {
    this.#streams.destroyAll();
    this.#sessions.clear();
  }

  /** Returns the first value of the result. Connects on first use, and again after the connection has ended. */
  async #select(host: string, text: string, values: unknown[] = []): Promise<unknown> {
    const stream = (): Socket => this.#streams.add(new Socket());
    const config = { host, port: POSTGRES_PORT, ssl: false, user: 'postgres', database: USUAL_DATABASE, stream, options: SESSION_OPTIONS };
    const forget = (): void => void (this.#sessions.get(host) === session && this.#sessions.delete(host));
    const session: Promise<Client> = this.#sessions.get(host) ?? connectSession(config, forget);
    this.#sessions.set(host, session);
    return (await (await session).query({ text, values, rowMode: 'array' })).rows[0]?.[0];
  }
}
