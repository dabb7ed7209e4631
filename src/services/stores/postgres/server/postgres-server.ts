/** PostgreSQL for one search: admits clients under any name, watches the locks, and opens the contents. */
import { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import type { Client, ClientConfig } from 'pg';
import { type MovableStore, openRealStore, type SqlSession, type Store } from '../../../database-changes/index.ts';
import { countRowsOf } from '../../shared/row-counts.ts';
import type { Admission, Arrival, DatabaseServer, Endpoint, OpenServer, Replica, SavedServer, ServerSpec } from '../../shared/server.ts';
import { authorityOf, OpenStreams } from '../../shared/streams.ts';
import { openPostgresStore } from '../changes/contents.ts';
import { watchLogin } from '../copy/login.ts';
import { BAD_ROLE, type Startup } from '../login.ts';
import { fatal } from '../protocol/messages.ts';
import { type Cluster, type Credentials, USUAL_DATABASE } from './cluster.ts';
import { DatabaseNames, type SavedNames } from './database-names.ts';
import { connectSession, rowsOf, withSession } from './sessions.ts';
import { Spares } from './spares.ts';
import { logIn, readOpening, type ServerLogin } from './startup.ts';
import { openTemporaryCluster } from './temporary-cluster.ts';
import { openUsersCluster } from './users-cluster.ts';

const CONNECTION_FAILURE = '08006';
const HAS_TABLES = `SELECT FROM pg_class WHERE oid >= 16384 AND relkind IN ('r', 'p', 'S') AND relpersistence <> 't' LIMIT 1`;
const TABLES = `SELECT relname AS name, relid::regclass::text AS quoted FROM pg_stat_user_tables WHERE schemaname NOT LIKE 'lightcone%'`;
const MOST_IN_FOCUS = 4;

interface Route {
  readonly credentials: Credentials;
  readonly database: string;
}

class PostgresServer implements DatabaseServer {
  readonly label: string;
  readonly replica: Replica | undefined;
  hasLearnedTls = false;
  readonly #database: ServerSpec;
  readonly #cluster: Cluster;
  readonly #names: DatabaseNames;
  readonly #streams = new OpenStreams();
  readonly #spares = new Spares();
  /** By the user and the database that a client names. */
  readonly #routes = new Map<string, Route>();
  /** Those of `sql` and of the locks. */
  readonly #sessions = new Map<string, Promise<Client>>();
  readonly #storeSessions = new Set<Client>();
  /** Since the reset. A later opening must not bring back a database that the project has dropped. */
  #hasOpenedStores = false;
  #focus: readonly string[] = [];
  #routing: Promise<unknown> = Promise.resolve();
  /** Null unless the stores are open. While they are not, the project may create and drop databases and roles. */
  #databaseOfServices: string | null = null;

  constructor(database: ServerSpec, cluster: Cluster) {
    this.label = cluster.label;
    this.replica = cluster.replica;
    this.#database = database;
    this.#cluster = cluster;
    this.#names = new DatabaseNames(cluster, database.names);
  }

  get wantedName(): string | undefined {
    return this.#names.wantedName;
  }

  async createListed(saved?: SavedNames): Promise<void> {
    for (const user of this.#database.users) await this.#cluster.credentialsFor(user, true);
    await this.#names.createListed(saved);
  }

  /** It has no `sslmode`, which SQLAlchemy would pass to asyncpg and pg8000 as an unknown argument. */
  urlAt(endpoint: Endpoint, database = this.#names.defaultName): string {
    return `postgresql://postgres:postgres@${authorityOf(endpoint)}/${encodeURIComponent(database)}`;
  }

  async admit(plain: Duplex, arrival: Arrival): Promise<Admission | null> {
    let client = this.#streams.add(plain);
    const replica = arrival.isForReplica ? this.#cluster.replica : undefined;
    try {
      const opening = await readOpening(plain, arrival, this.#database.needsTls || this.hasLearnedTls);
      if (opening.kind === 'wanted-tls') this.hasLearnedTls = true;
      if (opening.kind === 'cancel') await this.#cancel(opening.bytes, replica);
      if (opening.kind !== 'startup') {
        if (opening.kind === 'cancel') opening.client.end().resume();
        else plain.destroy();
        return null;
      }
      client = opening.client;
      if (arrival.watch !== undefined && opening.parameters.application_name !== 'pg_isready')
        await watchLogin(arrival.watch, client, opening.user, opening.database);
      const { server, greeting, error, database } = await this.#logIn(opening, replica);
      if (error !== null || client.destroyed) {
        server.destroy();
        client.end(greeting).resume();
        return null;
      }
      client.write(greeting);
      const adapted = this.#cluster.adapt?.(client, database, (name) => this.#names.withoutAlias(name)) ?? client;
      return { client: adapted, server, login: opening.bytes, database };
    } catch (error) {
      client.end(fatal(CONNECTION_FAILURE, `Lightcone cannot log in to ${this.label}: ${(error as Error).message}`)).resume();
      return null;
    }
  }

  async sql(text: string, values: readonly unknown[], database: string | undefined): Promise<unknown[]> {
    const { owner } = this.#cluster;
    const name = database === undefined ? await this.#findDatabaseOfServices() : await this.#findNamed(database);
    return rowsOf(await this.#session(`sql ${name}`, this.#configOf(owner, this.#cluster.realName(name))), text, values);
  }

  async countRows(): Promise<{ readonly [table: string]: number }> {
    return countRowsOf((text) => this.sql(text, [], undefined), TABLES);
  }

  async countLockWaits(): Promise<number> {
    const { administrator, watchDatabase, ownSessions } = this.#cluster;
    const client = await this.#session('locks', this.#configOf(administrator, watchDatabase));
    // pg_stat_activity would still show a wait that has ended, until the process has woken up.
    const text = `SELECT count(*)::int AS waits FROM pg_catalog.pg_lock_status() WHERE NOT granted AND ${ownSessions}`;
    return (await client.query({ name: 'waits', text })).rows[0].waits;
  }

  async openStores(): Promise<readonly Store[]> {
    if (!this.#hasOpenedStores) await this.#inTurn(() => this.#names.createExpected());
    this.#hasOpenedStores = true;
    return [
      await openRealStore(
        () => this.#openDatabases(),
        () => this.#releaseDatabases(),
      ),
    ];
  }

  focusOn(latestFirst: readonly string[]): void {
    this.#focus = latestFirst;
  }

  async #chooseDatabases(): Promise<{ readonly main: string; readonly watched: readonly string[] }> {
    const all = await this.#cluster.listDatabases();
    const focus = this.#focus.filter((name) => all.includes(name)).slice(0, MOST_IN_FOCUS);
    for (const main of focus) if (await this.#hasTables(main)) return { main, watched: all.length > MOST_IN_FOCUS ? focus : all };
    return { main: await this.#findDatabaseOfServices(), watched: all };
  }

  async #openDatabases(): Promise<readonly MovableStore[]> {
    const { main, watched } = await this.#chooseDatabases();
    this.#databaseOfServices = main;
    const connect = async (name: string, onEnd: () => void): Promise<SqlSession> => {
      const client = await connectSession(this.#configOf(this.#cluster.administrator, this.#cluster.realName(name)), onEnd);
      this.#storeSessions.add(client);
      return (text, values) => rowsOf(client, text, values);
    };
    const stores: MovableStore[] = [];
    for (const name of watched) {
      // Each store costs time in every experiment.
      const isForAdministration = name === USUAL_DATABASE && name !== main && !(await this.#hasTables(name));
      if (!isForAdministration) stores.push(await openPostgresStore(connect, name, name === main));
    }
    return stores;
  }

  /** Any session in a database would block its DROP DATABASE. */
  async #releaseDatabases(): Promise<void> {
    const sessions = [...this.#storeSessions, ...this.#sessions.values()];
    await this.#forgetSessions();
    await Promise.allSettled(sessions.map(async (session) => (await session).end()));
  }

  async save(folder: string): Promise<SavedServer | null> {
    await this.#forgetSessions();
    return (await this.#cluster.save?.(folder)) ? { folder, names: this.#names.save() } : null;
  }

  async reset(saved?: SavedServer): Promise<void> {
    await this.#disconnect();
    await this.#cluster.reset(saved?.folder);
    await this.createListed(saved?.names as SavedNames | undefined);
  }

  async close(): Promise<void> {
    await this.#disconnect();
    await this.#cluster.close();
  }

  async #disconnect(): Promise<void> {
    this.#spares.clear();
    this.#streams.destroyAll();
    this.#hasOpenedStores = false;
    await this.#forgetSessions();
  }

  async #forgetSessions(): Promise<void> {
    await this.#routing;
    this.#spares.clear();
    this.#storeSessions.clear();
    this.#sessions.clear();
    this.#routes.clear();
    this.#databaseOfServices = null;
  }

  #configOf(credentials: Credentials, realName: string): ClientConfig {
    return { ...this.#cluster.address, ...credentials, database: realName, stream: () => this.#streams.add(new Socket()) };
  }

  /** Connects on first use, and again after the connection has ended. */
  #session(key: string, config: ClientConfig): Promise<Client> {
    const known = this.#sessions.get(key);
    if (known !== undefined) return known;
    const forget = (): void => void (this.#sessions.get(key) === session && this.#sessions.delete(key));
    const session = connectSession(config, forget);
    session.catch(forget);
    this.#sessions.set(key, session);
    return session;
  }

  #hasTables(name: string): Promise<boolean> {
    const config = this.#configOf(this.#cluster.administrator, this.#cluster.realName(name));
    return withSession(config, async (client) => (await client.query(HAS_TABLES)).rowCount === 1);
  }

  async #findDatabaseOfServices(): Promise<string> {
    return (
      this.#databaseOfServices ??
      this.#names.findDatabaseOfServices(
        () => this.#cluster.listDatabases(),
        (name) => this.#hasTables(name),
      )
    );
  }

  /** A name that the test has misspelt gets the server's error, and no new database. */
  async #findNamed(name: string): Promise<string> {
    const target = this.#names.withoutAlias(name);
    return target === name || this.#sessions.has(`sql ${name}`) || (await this.#cluster.hasDatabase(name)) ? name : target;
  }

  /** The server closes the connection when it has passed the request on. Clients wait for that. */
  async #cancel(request: Buffer, replica: Cluster['replica']): Promise<void> {
    const server = this.#streams.add(await (replica ?? this.#cluster).dial());
    server.write(request);
    await new Promise((resolve) => server.once('close', resolve).resume());
  }

  /** Two logins must not both create a role or a database. */
  #inTurn<T>(work: () => Promise<T>): Promise<T> {
    const result = this.#routing.then(work);
    this.#routing = result.catch(() => {});
    return result;
  }

  async #route(key: string, { user, database: name, parameters }: Startup): Promise<Route> {
    // It names the user of the operating system, who must not become the first unknown name.
    if (parameters.application_name === 'pg_isready') return { credentials: this.#cluster.owner, database: this.#names.defaultName };
    const findRoute = async (): Promise<Route> => {
      const isRecording = this.#databaseOfServices !== null;
      // After a new role, the contents could not be restored.
      const route = { credentials: await this.#cluster.credentialsFor(user, !isRecording), database: await this.#names.resolve(name) };
      if (isRecording || route.database === name) this.#routes.set(key, route);
      return route;
    };
    return this.#routes.get(key) ?? this.#inTurn(async () => this.#routes.get(key) ?? findRoute());
  }

  async #logIn(startup: Startup, replica: Cluster['replica'], mayRetry = true): Promise<ServerLogin & Pick<Route, 'database'>> {
    const key = `${startup.user}\0${startup.database}`;
    const { credentials, database } = await this.#route(key, startup);
    // The replica may not have a newly created role or database yet.
    await replica?.catchUp();
    const { parameters } = startup;
    const connect = async (): Promise<ServerLogin> =>
      logIn(this.#streams.add(await (replica ?? this.#cluster).dial()), credentials, this.#cluster.realName(database), startup);
    // Spares would miss an ALTER DATABASE of the setup, block its DROP DATABASE, or use up a limit that the test is about.
    const usesSpares = this.#databaseOfServices !== null && !('max_connections' in this.#database.settings || 'replication' in parameters);
    const login = await (usesSpares && replica === undefined ? this.#spares.take(startup.bytes.toString('latin1'), connect) : connect());
    if (login.error?.code !== BAD_ROLE || !mayRetry) return { ...login, database };
    this.#routes.delete(key);
    return this.#logIn(startup, replica, false);
  }
}

export const openPostgresServer: OpenServer = async (database, keeper) => {
  const { serverUrl } = database;
  const cluster = await (serverUrl === undefined ? openTemporaryCluster(database, keeper) : openUsersCluster(serverUrl, database, keeper));
  const server = new PostgresServer(database, cluster);
  await server.createListed();
  return server;
};
