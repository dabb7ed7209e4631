/** MariaDB or MySQL as the database `mysql` of real processes. */
import type { Duplex } from 'node:stream';
import type { Connection, ConnectionOptions } from 'mysql2/promise';
import { LightconeError } from '../../../../base/core/index.ts';
import { type MovableStore, openRealStore, type Store } from '../../../database-changes/index.ts';
import { countRowsOf } from '../../shared/row-counts.ts';
import type { Admission, Arrival, DatabaseServer, Endpoint, OpenServer, SavedServer, ServerSpec } from '../../shared/server.ts';
import { authorityOf, OpenStreams } from '../../shared/streams.ts';
import { openMysqlStore } from '../changes/contents.ts';
import { openMirror } from '../changes/mirror.ts';
import { watchLogin } from '../copy/login.ts';
import { encodeResponse } from '../protocol/handshake.ts';
import { encodePacket, marks } from '../protocol/packets.ts';
import { type Backend, connectAs, killSessions, type Query, queryOn } from './backend.ts';
import { acceptPassword, greet, readResponse } from './client-login.ts';
import { DatabaseNames, type SavedNames } from './database-names.ts';
import { countLockWaits } from './lock-waits.ts';
import { ConnectionClosed, Conversation, errorPayload } from './packet-io.ts';
import { renameDatabases } from './renaming.ts';
import { type Account, openPlainSession, ServerConnection } from './server-login.ts';
import { openSharedBackend } from './shared-backend.ts';
import { startTemporaryBackend } from './temporary-backend.ts';
import { TranslatingStream } from './translating-stream.ts';

const TABLES = `SELECT table_name AS name, CONCAT('\`', REPLACE(table_name, '\`', '\`\`'), '\`') AS quoted FROM information_schema.tables
  WHERE table_schema = DATABASE() AND table_type = 'BASE TABLE'`;

class MysqlServer implements DatabaseServer {
  readonly label: string;
  readonly replica: Backend['replica'];
  hasLearnedTls = false;
  readonly #backend: Backend;
  readonly #options: ServerSpec;
  readonly #streams = new OpenStreams();
  /** The open connections that may have chosen a database, from before the server has accepted their login. */
  readonly #admitted = new Map<ServerConnection, { readonly database: string | null }>();
  readonly #connections = new Set<Connection>();
  /** Lightcone's own sessions, by their purpose. */
  readonly #sessions = new Map<string, Promise<Query>>();
  #names: DatabaseNames;
  #hasStores = false;

  constructor(backend: Backend, options: ServerSpec) {
    this.label = backend.label;
    this.replica = backend.replica;
    this.#backend = backend;
    this.#options = options;
    this.#names = this.#createNames();
  }

  /** Any password is accepted, but some services refuse a URL without a password. */
  urlAt(endpoint: Endpoint, database = this.#names.defaultName): string {
    return `mysql://root:root@${authorityOf(endpoint)}/${encodeURIComponent(database)}`;
  }

  async admit(stream: Duplex, arrival: Arrival): Promise<Admission | null> {
    const client = new Conversation(this.#streams.add(stream));
    let server: ServerConnection | undefined;
    try {
      server = await ServerConnection.open((arrival.isForReplica && this.replica?.address) || this.#backend.address);
      this.#streams.add(server.socket);
      const admission = await this.#logIn(client, server, arrival);
      if (admission !== null) return admission;
    } catch (error) {
      if (!(error instanceof ConnectionClosed)) client.write(errorPayload((error as Error).message));
    }
    server?.socket.destroy();
    // The stream closes only when it has been read to its end.
    client.stream.end().resume();
    return null;
  }

  countLockWaits(): Promise<number> {
    return countLockWaits(this.#session('lock waits', this.#backend.administrator), this.#backend.serviceAccount.user);
  }

  async countRows(): Promise<{ readonly [table: string]: number }> {
    return countRowsOf((text) => this.sql(text, [], undefined), TABLES);
  }

  async sql(text: string, values: readonly unknown[], name: string | undefined): Promise<unknown[]> {
    const database = await (name === undefined ? this.#names.databaseOfServices() : this.#names.choose(name));
    const query = this.#session(`sql ${database}`, this.#backend.serviceAccount, { database, timezone: 'Z', supportBigNumbers: true });
    return query(Buffer.from(renameDatabases(Buffer.from(text).toString('latin1'), this.#names.aliases), 'latin1').toString(), values);
  }

  async openStores(): Promise<readonly Store[]> {
    const { address, administrator, serviceAccount, isMariadb, version, prefix, replica } = this.#backend;
    const server = {
      isMariadb,
      version,
      prefix,
      user: serviceAccount.user,
      clientNameOf: (database: string) => this.#names.clientNameOf(database),
      openSession: async () => this.#streams.add(await openPlainSession(address, administrator)),
    };
    const connections: Connection[] = [];
    const connect = async (options: ConnectionOptions, at = address): Promise<Connection> => {
      const connection = await this.#connect(administrator, options, at);
      connections.push(connection);
      return connection;
    };
    const open = async (): Promise<MovableStore[]> => {
      this.#hasStores = true;
      const mirror = replica && (await openMirror(replica, (options) => connect(options, replica.address), isMariadb));
      return [await openMysqlStore({ ...server, mirror }, connect, await this.#names.databaseOfServices())];
    };
    const release = async (): Promise<void> => {
      this.#hasStores = false;
      for (const connection of connections.splice(0)) {
        this.#connections.delete(connection);
        connection.destroy();
      }
    };
    return [await openRealStore(open, release)];
  }

  async save(folder: string): Promise<SavedServer | null> {
    const isSaved = await this.#backend.save?.(this.#administer, folder);
    this.#disconnect();
    return isSaved ? { folder, names: this.#names.save() } : null;
  }

  async reset(saved?: SavedServer): Promise<void> {
    this.#disconnect();
    this.#hasStores = false;
    this.#names = this.#createNames();
    if (saved !== undefined) {
      this.#names.load(saved.names as SavedNames);
      return this.#backend.load?.(saved.folder);
    }
    await killSessions(this.#administer, this.#backend.serviceAccount.user);
    await this.#backend.clear(this.#administer);
    await this.#names.createListed(this.#options.formerName);
  }

  async close(): Promise<void> {
    this.#disconnect();
    await this.#backend.leave();
  }

  readonly #administer: Query = (sql, values) => this.#session('administration', this.#backend.administrator)(sql, values);

  #createNames(): DatabaseNames {
    // A service may first connect during an experiment, and a rename would count as its change.
    const isInUse = (name: string): boolean => this.#hasStores || [...this.#admitted.values()].some(({ database }) => database === name);
    return new DatabaseNames(this.#backend, this.#administer, this.#options.names, isInUse);
  }

  /** Returns null if the real server has refused the login, which the client has been told. */
  async #logIn(client: Conversation, server: ServerConnection, arrival: Arrival): Promise<Admission | null> {
    if (server.isRefused) {
      client.write(server.greeting);
      return null;
    }
    const offersTls = this.#options.needsTls || this.hasLearnedTls;
    greet(client, server.greeting, offersTls);
    const response = await readResponse(client, arrival).catch((error: unknown) => {
      if (error instanceof ConnectionClosed && !offersTls && !server.socket.destroyed) this.hasLearnedTls = true;
      throw error;
    });
    this.#streams.add(client.stream);
    const watched = arrival.watch && (await watchLogin(arrival.watch, client, response.user));
    if (!watched?.isAsked) await acceptPassword(client, server.greeting, response);
    if (response.database) watched?.onDatabase(response.database);
    await this.#backend.noteUser(this.#administer, response.user);
    const database = response.database ? await this.#names.choose(response.database) : null;
    // The replica may not have a newly created database yet.
    if (arrival.isForReplica) await this.replica?.catchUp();
    if (server.socket.destroyed) return null;
    this.#admitted.set(server, { database });
    server.socket.once('close', () => this.#admitted.delete(server));
    const answer = await server.logIn(this.#backend.serviceAccount, database, response);
    client.write(answer);
    if (answer[0] !== marks.ok || client.stream.destroyed) return null;
    const translating = this.#streams.add(new TranslatingStream(server, this.#backend, this.#names, database));
    translating.onChoice = watched?.onDatabase;
    if (this.#admitted.has(server)) this.#admitted.set(server, translating);
    return { client: client.stream, server: translating, login: encodePacket(1, encodeResponse(response)) };
  }

  async #connect(account: Account, options: ConnectionOptions, address = this.#backend.address): Promise<Connection> {
    const connection = await connectAs(address, account, options);
    this.#connections.add(connection);
    return connection;
  }

  /** Connects at the first statement, and again after the connection has ended. */
  #session(purpose: string, account: Account, options: ConnectionOptions = {}): Query {
    return async (sql, values) => {
      const forget = (): void => void (this.#sessions.get(purpose) === session && this.#sessions.delete(purpose));
      const session: Promise<Query> =
        this.#sessions.get(purpose) ??
        this.#connect(account, options).then((connection) => queryOn(connection.on('error', forget).on('end', forget)));
      this.#sessions.set(purpose, session);
      session.catch(forget);
      return (await session)(sql, values);
    };
  }

  #disconnect(): void {
    this.#streams.destroyAll();
    for (const connection of this.#connections) connection.destroy();
    this.#connections.clear();
    this.#sessions.clear();
  }
}

export const openMysqlServer: OpenServer = async (database, keeper) => {
  const { serverUrl } = database;
  const backend = await (serverUrl === undefined ? startTemporaryBackend(database, keeper) : openSharedBackend(serverUrl, keeper));
  const server = new MysqlServer(backend, database);
  try {
    await server.reset();
  } catch (error) {
    await server.close();
    throw new LightconeError(
      'LC_ENVIRONMENT',
      `${backend.label} does not create the databases and users of the program: ${(error as Error).message}`,
    );
  }
  return server;
};
