/** Members of etcd for the drills. */
import { rmSync } from 'node:fs';
import { findBinary } from '../../../src/clusters/adapters/index.ts';
import type { Stage } from './stage.ts';

export const etcdProgram = findBinary({ binary: 'etcd', package: 'etcd-server' });
export const PASSWORD = 'example';
const CALL_MS = 5000;

type Json = { readonly [field: string]: unknown };
const base64 = (text: string): string => Buffer.from(text).toString('base64');

export class EtcdServer {
  readonly #stage: Stage;
  readonly name: string;
  readonly url: string;
  readonly peerUrl: string;
  token = '';
  pid = 0;

  private constructor(stage: Stage, port: number, peerPort: number) {
    this.#stage = stage;
    this.name = `m${port}`;
    this.url = `http://127.0.0.1:${port}`;
    this.peerUrl = `http://127.0.0.1:${peerPort}`;
  }

  /** A member that is not started yet. */
  static async create(stage: Stage): Promise<EtcdServer> {
    return new EtcdServer(stage, await stage.ports.take(), await stage.ports.take());
  }

  /** Three members that take writes, the leader first. */
  static async cluster(stage: Stage, ...flags: readonly string[]): Promise<readonly [EtcdServer, EtcdServer, EtcdServer]> {
    const all = [await EtcdServer.create(stage), await EtcdServer.create(stage), await EtcdServer.create(stage)];
    await Promise.all(all.map((member) => member.start(all, flags)));
    for (const member of all) await member.takesWrites();
    const leader = await leaderAmong(stage, all);
    return [leader, ...all.filter((member) => member !== leader)] as [EtcdServer, EtcdServer, EtcdServer];
  }

  async start(cluster: readonly EtcdServer[], flags: readonly string[] = [], program = etcdProgram as string): Promise<void> {
    const { name, url, peerUrl } = this;
    const initial = cluster.map((member) => `${member.name}=${member.peerUrl}`).join();
    const line = `--name ${name} --data-dir ${name} --listen-client-urls ${url} --advertise-client-urls ${url} --listen-peer-urls ${peerUrl}
      --initial-advertise-peer-urls ${peerUrl} --initial-cluster ${initial}`;
    this.pid = (await this.#stage.start(name, program, [...line.split(/\s+/), ...flags])).pid;
  }

  /** Throws if the member refuses. */
  async call(path: string, body: object = {}): Promise<Json> {
    const headers = this.token === '' ? {} : { authorization: this.token };
    const request = { method: 'POST', headers, body: JSON.stringify(body), signal: AbortSignal.timeout(CALL_MS) };
    const response = await fetch(`${this.url}/v3/${path}`, request);
    if (!response.ok) throw new Error(`${path}: ${await response.text()}`);
    return (await response.json()) as Json;
  }

  /** Returns the revision. */
  async put(key: string, value: string): Promise<number> {
    return Number(((await this.call('kv/put', { key: base64(key), value: base64(value) })).header as Json).revision);
  }

  takesWrites(): Promise<void> {
    return this.#stage.until(`${this.name} takes writes`, async () => (await this.put('a', 'b')) > 0);
  }

  async id(): Promise<unknown> {
    return ((await this.call('maintenance/status')).header as Json).member_id;
  }

  async leads(): Promise<boolean> {
    return (await this.call('maintenance/status')).leader === (await this.id());
  }

  /** Writes until the end of the drill, and compacts after every `compactEvery` revisions. */
  keepWriting(compactEvery = Number.POSITIVE_INFINITY): void {
    const write = async (): Promise<void> => {
      const revision = await this.put('busy', 'x');
      if (revision % compactEvery === 0) await this.call('kv/compaction', { revision: revision - compactEvery / 2 });
    };
    const timer = setInterval(() => void write().catch(() => undefined), 25);
    this.#stage.atEnd(() => clearInterval(timer));
  }

  /** Adds the users `root` and `watcher`, who may use only the canary's keys, and turns authentication on. */
  async requireLogin(): Promise<void> {
    for (const name of ['root', 'watcher']) {
      await this.call('auth/user/add', { name, password: PASSWORD });
      await this.call('auth/role/add', { name });
      await this.call('auth/user/grant', { user: name, role: name });
    }
    const perm = { permType: 'READWRITE', key: base64('lightcone/'), range_end: base64('lightcone0') };
    await this.call('auth/role/grant', { name: 'watcher', perm });
    await this.call('auth/enable');
  }

  async logIn(name: string): Promise<void> {
    this.token = '';
    this.token = String((await this.call('auth/authenticate', { name, password: PASSWORD })).token);
  }

  /** Newer releases, such as 3.5.30, show their status only to the role `root`. */
  async allowStatus(): Promise<void> {
    await this.logIn('watcher');
    await this.call('maintenance/status').catch(async () => {
      await this.logIn('root');
      await this.call('auth/user/grant', { user: 'watcher', role: 'root' });
    });
  }

  async addLearner(cluster: readonly EtcdServer[]): Promise<EtcdServer> {
    const learner = await EtcdServer.create(this.#stage);
    const add = () => this.call('cluster/member/add', { peerURLs: [learner.peerUrl], isLearner: true });
    await this.#stage.until('the learner is added', async () => (await add()).member !== undefined);
    await learner.start([...cluster, learner], ['--initial-cluster-state', 'existing']);
    await this.#stage.until('the learner answers', async () => (await learner.id()) !== undefined);
    return learner;
  }

  kill(): Promise<void> {
    return this.#stage.processes.kill(this.name);
  }

  /** After this, its data file has every write. */
  async stop(): Promise<void> {
    await this.#stage.processes.stop(this.name, 2 * CALL_MS);
  }

  async wipe(): Promise<void> {
    await this.kill();
    rmSync(this.#stage.path(this.name), { recursive: true });
  }
}

export async function leaderAmong(stage: Stage, members: readonly EtcdServer[]): Promise<EtcdServer> {
  let leader: EtcdServer | undefined;
  await stage.until('a member leads', async () => {
    for (const member of members) if (await member.leads()) leader = member;
    return leader !== undefined;
  });
  return leader as EtcdServer;
}
