/** Members of the store as processes that a test kills and starts itself. */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { loopbackPorts } from '../../src/clusters/nemesis/index.ts';
import { ErrorStatus, methods } from '../../src/libraries/store/messages/index.ts';
import { memberArguments, type ServerConfig } from '../../src/libraries/store/server/index.ts';
import { RawClient } from '../../src/libraries/store/server/testing.ts';

export class OwnStore {
  readonly endpoints: string[];
  readonly clients: RawClient[];
  readonly processes: ChildProcess[] = [];
  /** Everything that the members have logged. */
  log = '';
  readonly #configs: readonly ServerConfig[];
  readonly #release: () => Promise<void>;

  /** Three members; resolves when there is a leader. */
  static async start(folder: string, settings: Partial<ServerConfig> = {}): Promise<OwnStore> {
    const ports = loopbackPorts();
    const url = async (): Promise<string> => `http://127.0.0.1:${await ports.take()}`;
    const members = [];
    for (const id of [1, 2, 3]) members.push({ id, name: `n${id}`, peerUrl: await url(), clientUrls: [await url()], learner: false });
    const origin = { found: { clusterId: '7', members } };
    const configs = members.map(({ name, peerUrl, clientUrls: [clientUrl = ''] }) => ({
      name,
      peerUrl,
      clientUrl,
      dir: `${folder}/${name}`,
      origin,
      ...settings,
    }));
    const store = new OwnStore(configs, () => ports.close());
    await store.leader();
    return store;
  }

  private constructor(configs: readonly ServerConfig[], release: () => Promise<void>) {
    this.#configs = configs;
    this.#release = release;
    this.endpoints = configs.map(({ clientUrl }) => clientUrl);
    this.clients = this.endpoints.map((url) => new RawClient(url));
    for (const at of configs.keys()) this.startMember(at);
  }

  startMember(at: number): void {
    const child = spawn(process.execPath, memberArguments(this.#configs[at] as ServerConfig), { stdio: ['ignore', 'ignore', 'pipe'] });
    child.stderr.on('data', (chunk: Buffer) => {
      this.log += `n${at + 1} ${chunk}`;
    });
    this.processes[at] = child;
  }

  async kill(at: number): Promise<void> {
    const child = this.processes[at] as ChildProcess;
    if (child.kill('SIGKILL')) await once(child, 'exit');
  }

  /** Waits until every running member serves linearizable reads, and returns the position of the leader. */
  async leader(): Promise<number> {
    for (const untilMs = Date.now() + 120_000; Date.now() < untilMs; await sleep(20)) {
      if (this.processes.some(({ exitCode }) => exitCode !== null)) break;
      const running = this.clients.filter((_, at) => this.processes[at]?.signalCode === null);
      const reads = await Promise.all(running.map((client) => client.try(methods.range, { key: 'ready' })));
      const status = await running[0]?.try(methods.status, {});
      if (reads.some((answer) => answer instanceof ErrorStatus) || status instanceof ErrorStatus) continue;
      if (status?.leader) return Number(status.leader) - 1;
    }
    throw new Error(`the store does not serve:\n${this.log.slice(-3000)}`);
  }

  async end(): Promise<void> {
    for (const client of this.clients) client.close();
    await Promise.all(this.processes.map((_, at) => this.kill(at)));
    await this.#release();
  }
}
