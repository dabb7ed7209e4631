/** A MongoDB replica set that requires logins, for the drills. The user `watcher` has only the roles that the guide names. */
import { mkdirSync } from 'node:fs';
import { type Document, MongoClient } from 'mongodb';
import { condaBinary } from '../../further-servers.ts';
import type { Stage } from './stage.ts';

export const PASSWORD = 'example';

export class MongoServer {
  readonly port: number;
  readonly #stage: Stage;

  constructor(stage: Stage, port: number) {
    this.#stage = stage;
    this.port = port;
  }

  get host(): string {
    return `127.0.0.1:${this.port}`;
  }

  get #name(): string {
    return `mongodb-${this.port}`;
  }

  /** Members with different keys refuse each other, as if the network between them were cut. */
  async start({ key = 'example0key', set = ['--replSet', 'rs'] } = {}): Promise<void> {
    const data = this.#stage.path(this.#name);
    mkdirSync(data, { recursive: true });
    const keyFile = this.#stage.write(`${this.#name}.key`, key, 0o600);
    const place = ['--port', String(this.port), '--bind_ip', '127.0.0.1', '--nounixsocket', '--dbpath', data];
    const small = [
      '--wiredTigerCacheSizeGB',
      '0.25',
      '--oplogSize',
      '16',
      '--setParameter',
      'diagnosticDataCollectionEnabled=false',
      '--setParameter',
      'shutdownTimeoutMillisForSignaledShutdown=0',
    ];
    await this.#stage.start(this.#name, condaBinary('mongodb') as string, [
      ...place,
      ...small,
      ...set,
      '--keyFile',
      keyFile,
      '--setParameter',
      'enableTestCommands=1',
    ]);
    await this.until('it answers', () => true);
  }

  /** Runs a command in the database `admin`, by default as the administrator. */
  async run(command: Document, { database = 'admin', logsIn = true } = {}): Promise<Document> {
    const login = logsIn ? { auth: { username: 'admin', password: PASSWORD } } : {};
    const client = new MongoClient(`mongodb://${this.host}`, { directConnection: true, serverSelectionTimeoutMS: 2000, ...login });
    try {
      return await client.db(database).command(command);
    } finally {
      await client.close();
    }
  }

  until(what: string, holds: (hello: Document) => boolean): Promise<void> {
    return this.#stage.until(`${what} at ${this.host}`, async () => holds(await this.run({ hello: 1 }, { logsIn: false })));
  }

  /** Writes a document five times a second until the drill ends, without waiting for other members. */
  keepWriting(): void {
    const insert = { insert: 't', documents: [{}], writeConcern: { w: 1 } };
    const timer = setInterval(() => void this.run(insert, { database: 'app' }).catch(() => null), 200);
    this.#stage.atEnd(() => clearInterval(timer));
  }

  /** Lets this member form a replica set by itself, as an operator does who believes the others lost. */
  async forceAlone(): Promise<void> {
    const { config } = await this.run({ replSetGetConfig: 1 });
    const members = (config.members as Document[]).filter(({ host }) => host === this.host).map((member) => ({ ...member, priority: 1 }));
    await this.run({ replSetReconfig: { ...config, members }, force: true });
    await this.until('it is the primary', (hello) => hello.isWritablePrimary === true);
  }

  stop(): Promise<void> {
    return this.#stage.processes.stop(this.#name, 30_000);
  }

  kill(): Promise<void> {
    return this.#stage.processes.kill(this.#name);
  }
}

type Three = readonly [primary: MongoServer, secondary: MongoServer, third: MongoServer];

/** `third` has the settings of the last member, such as `{ arbiterOnly: true }`. */
export async function replicaSet(stage: Stage, third: Document = {}): Promise<Three> {
  const server = async (): Promise<MongoServer> => new MongoServer(stage, await stage.ports.take());
  const servers: Three = [await server(), await server(), await server()];
  const [primary] = servers;
  await Promise.all(servers.map((one) => one.start()));
  const members = servers.map(({ host }, i) => ({ _id: i, host, ...(i === 2 ? third : {}) }));
  // Any member could win the first election, unless the others may not stand.
  const atFirst = members.map((member, i) => (i === 0 ? member : { ...member, priority: 0 }));
  await primary.run({ replSetInitiate: { _id: 'rs', members: atFirst } }, { logsIn: false });
  await primary.until('it is the primary', (hello) => hello.isWritablePrimary === true);
  await primary.run({ createUser: 'admin', pwd: PASSWORD, roles: ['root'] }, { logsIn: false });
  await primary.run({ createUser: 'watcher', pwd: PASSWORD, roles: ['clusterMonitor', { role: 'readWrite', db: 'lightcone' }] });
  await primary.run({ createUser: 'guest', pwd: PASSWORD, roles: [] });
  for (const other of servers.slice(1))
    await other.until('it has joined', (hello) => hello.secondary === true || hello.arbiterOnly === true);
  await stage.until('all members may be elected', async () => {
    const { config } = await primary.run({ replSetGetConfig: 1 });
    return (await primary.run({ replSetReconfig: { ...config, version: config.version + 1, members } })).ok === 1;
  });
  return servers;
}
