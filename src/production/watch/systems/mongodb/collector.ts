/** Asks the members of a MongoDB replica set for their part of the replication graph, all at the same time. It only reads. */
import {
  Broken,
  type CanaryServer,
  Deadline,
  loadMongodb,
  MongoSession,
  mongodbGrant,
  Refused,
} from '../../../../clusters/adapters/index.ts';
import { steadyUnixTime } from '../../polling/steady-time.ts';
import type { Silence } from '../../polling/view.ts';
import { silenceOf } from '../silence.ts';
import type { Asking } from '../watched-system.ts';
import { type AdminCommand, type Hello, readClientWrites, readHello, readMongoStatus } from './status.ts';
import { type MongoReport, MongoViews } from './views.ts';

type Server = CanaryServer & { readonly node: string };

/** The first observation opens four connections to each member and derives the login's key, which is the watcher's own time. */
const FIRST_LOGIN_MS = 2000;

function silenceAfter(server: Server, code: string): Silence {
  const { node, user, database } = server;
  const own = (silence: string): Silence => ({ node, silence, cause: 'watcher' });
  if (code === 'NO_MONGODB') return own('cannot be asked without the package mongodb: run `npm install mongodb`');
  if (code === 'OLD_MONGODB')
    return own('cannot be asked with a package mongodb before 6.10: `npm install lightcone-mongodb@npm:mongodb` adds one beside yours');
  if (code === 'MONGODB_18') return own('refuses this user and password, or the user is in another database (authSource)');
  if (code === 'MONGODB_13' && user === undefined && database !== '$external') return own('wants a user and password');
  if (code === 'MONGODB_13') return { ...own('denies this user a privilege'), grant: mongodbGrant(server, 'clusterMonitor', 'admin') };
  if (code === 'MONGODB_93' || code === 'MONGODB_94') return { node, silence: 'is not a member of a replica set' };
  if (code === 'MONGODB_91' || code === 'MONGODB_11600') return { node, silence: 'is shutting down', cause: 'full' };
  // A server that answers with an error is running.
  return code.startsWith('MONGODB_') ? own(`answers the watcher with the error ${code}`) : silenceOf(node, code);
}

class Member {
  readonly #server: Server;
  readonly #session: MongoSession;
  /** Asks without a login: arbiters, and members that are still empty, have no users. */
  readonly #anonymous: MongoSession;
  #hasLoggedIn = false;
  #hasAsked = false;

  constructor(server: Server) {
    const { host, port, tls } = server;
    this.#server = server;
    this.#session = new MongoSession(server);
    this.#anonymous = new MongoSession({ host, port, ...(tls === undefined ? {} : { tls }) });
  }

  async ask(timeoutMs: number): Promise<MongoReport | Silence> {
    const deadline = new Deadline(timeoutMs + (this.#hasAsked ? 0 : FIRST_LOGIN_MS));
    this.#hasAsked = true;
    const through =
      (session: MongoSession): AdminCommand =>
      (command) =>
        session.command('admin', command, deadline.left());
    try {
      // Loading the driver is not the server's time.
      await loadMongodb();
      deadline.begin();
      const hello = await readHello(through(this.#hasLoggedIn ? this.#session : this.#anonymous));
      const other = this.#unlessMemberWithData(hello);
      if (other !== null) return other;
      if (hello.setName === undefined)
        return { node: this.#server.node, standalone: hello, writes: await readClientWrites(through(this.#session)) };
      const status = await readMongoStatus(hello, through(this.#session));
      this.#hasLoggedIn = true;
      await this.#anonymous.close();
      return { node: this.#server.node, status };
    } catch (error) {
      this.#hasLoggedIn = false;
      if (error instanceof Broken || error instanceof Refused) return silenceAfter(this.#server, error.code);
      throw error;
    }
  }

  async close(): Promise<void> {
    await Promise.all([this.#session.close(), this.#anonymous.close()]);
  }

  #unlessMemberWithData(hello: Hello): MongoReport | Silence | null {
    const { node } = this.#server;
    if (hello.msg === 'isdbgrid') return { node, silence: 'is a router: name the members of each shard as one cluster', cause: 'watcher' };
    if (hello.arbiterOnly === true) return { node, arbiter: hello };
    return hello.setName === undefined && hello.isreplicaset === true ? { node, silence: 'is not a member of a replica set' } : null;
  }
}

/** Keeps a connection to each member until it is closed. */
export function mongodbCollector(servers: readonly Server[]): Required<Pick<Asking, 'look' | 'close'>> {
  const members = servers.map((server) => new Member(server));
  const views = new MongoViews();
  return {
    look: async (timeoutMs) => views.of(await Promise.all(members.map((member) => member.ask(timeoutMs))), steadyUnixTime()),
    close: async () => void (await Promise.all(members.map((member) => member.close()))),
  };
}
