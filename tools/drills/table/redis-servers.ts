/** Redis servers, Sentinels and clusters for the drills. */
import { mkdirSync } from 'node:fs';
import { findBinary, RedisConnection, type RedisReply, redisFields } from '../../../src/clusters/adapters/index.ts';
import type { Stage } from './stage.ts';

export const redisProgram = findBinary({ binary: 'redis-server', package: 'redis-server' });
export const SENTINEL_PASSWORD = 'sentinels';
const CALL_MS = 10_000;
const HOST = '127.0.0.1';

export class RedisServer {
  readonly #stage: Stage;
  readonly #connection: RedisConnection;
  readonly #flags: readonly string[];
  readonly port: number;
  readonly name: string;

  private constructor(stage: Stage, port: number, settings: readonly string[], isSentinel: boolean) {
    this.#stage = stage;
    this.port = port;
    this.name = `redis-${port}`;
    this.#connection = new RedisConnection({ host: HOST, port, ...(isSentinel ? { password: SENTINEL_PASSWORD } : {}) });
    mkdirSync(stage.path(this.name));
    const usual = isSentinel ? [`requirepass ${SENTINEL_PASSWORD}`] : ['save ""', 'repl-diskless-sync-delay 0'];
    const lines = [`bind ${HOST}`, `port ${port}`, `dir ${stage.path(this.name)}`, ...usual, ...settings];
    this.#flags = [stage.write(`${this.name}.conf`, lines.join('\n')), ...(isSentinel ? ['--sentinel'] : [])];
    stage.atEnd(() => this.#connection.close());
  }

  static async primary(stage: Stage, ...settings: readonly string[]): Promise<RedisServer> {
    return await new RedisServer(stage, await stage.ports.take(), settings, false).start();
  }

  /** Three shards. The primaries come first, then their replicas in the same order. */
  static async cluster(
    stage: Stage,
    ...settings: readonly string[]
  ): Promise<readonly [RedisServer, RedisServer, RedisServer, RedisServer, RedisServer, RedisServer]> {
    const node = async (): Promise<readonly [RedisServer, number]> => {
      const bus = await stage.ports.take();
      return [
        await RedisServer.primary(stage, 'cluster-enabled yes', `cluster-port ${bus}`, 'cluster-node-timeout 3000', ...settings),
        bus,
      ];
    };
    const nodes = [await node(), await node(), await node(), await node(), await node(), await node()] as const;
    const all = [nodes[0][0], nodes[1][0], nodes[2][0], nodes[3][0], nodes[4][0], nodes[5][0]] as const;
    for (const [i, range] of ['0 5000', '5001 10000', '10001 16383'].entries()) {
      await all[i]?.call(`CLUSTER SET-CONFIG-EPOCH ${i + 1}`);
      await all[i]?.call(`CLUSTER ADDSLOTSRANGE ${range}`);
    }
    for (const [i, server] of all.entries())
      for (const [{ port }, bus] of nodes.slice(i + 1)) await server.call(`CLUSTER MEET ${HOST} ${port} ${bus}`);
    for (const [primary, replica] of [
      [all[0], all[3]],
      [all[1], all[4]],
      [all[2], all[5]],
    ] as const) {
      const id = await primary.call('CLUSTER MYID');
      await stage.until('the replica joins', async () => (await replica.call(`CLUSTER REPLICATE ${id}`)) === 'OK');
      await replica.isLinked();
    }
    for (const server of all)
      await stage.until('the nodes agree', async () =>
        /state:ok(.*slave){3}/s.test(`${await server.call('CLUSTER INFO')}${await server.call('CLUSTER NODES')}`),
      );
    return all;
  }

  /** `spawn` alone does not wait for an answer. */
  async start(...flags: readonly string[]): Promise<this> {
    await this.spawn(...flags);
    await this.#stage.until(`${this.name} answers`, async () => (await this.call('PING')) === 'PONG');
    return this;
  }

  async spawn(...flags: readonly string[]): Promise<void> {
    await this.#stage.start(this.name, redisProgram as string, [...this.#flags, ...flags]);
  }

  async replica(...settings: readonly string[]): Promise<RedisServer> {
    const replica = await RedisServer.primary(this.#stage, `replicaof ${HOST} ${this.port}`, ...settings);
    await replica.isLinked();
    return replica;
  }

  /** A Sentinel that monitors this primary as `shop`, with a quorum of one. */
  async startSentinel(): Promise<RedisServer> {
    const settings = [`sentinel monitor shop ${HOST} ${this.port} 1`, 'sentinel down-after-milliseconds shop 2000'];
    return await new RedisServer(this.#stage, await this.#stage.ports.take(), settings, true).start();
  }

  /** Starts a Sentinel, and waits until it knows the replica of this primary. */
  async sentinel(): Promise<RedisServer> {
    const sentinel = await this.startSentinel();
    const knowsReplica = async () => /master-link-status,ok/.test(String(await sentinel.call('SENTINEL REPLICAS shop')));
    await this.#stage.until('the Sentinel knows the replica', knowsReplica);
    return sentinel;
  }

  isLinked(): Promise<void> {
    return this.#stage.until(`${this.name} is linked`, async () => (await this.info()).master_link_status === 'up');
  }

  /** The words of the command are separated by spaces. Throws the code of an error. */
  async call(command: string): Promise<RedisReply> {
    this.#connection.begin(CALL_MS);
    const result = await this.#connection.ask(...command.split(' '));
    if ('code' in result) throw new Error(result.code);
    return result.reply;
  }

  async info(): Promise<{ readonly [name: string]: string }> {
    return redisFields(await this.call('INFO'));
  }

  /** Sends a command from another client, which waits for the reply until the end of the drill. */
  sendAndWait(command: string): void {
    const client = new RedisConnection({ host: HOST, port: this.port });
    this.#stage.atEnd(() => client.close());
    client.begin(10 * CALL_MS);
    void client.ask(...command.split(' '));
  }

  /** Writes until the end of the drill. */
  keepWriting(): void {
    const timer = setInterval(() => void this.call('INCR busy').catch(() => undefined), 100);
    this.#stage.atEnd(() => clearInterval(timer));
  }

  async stop(): Promise<void> {
    await this.#stage.processes.stop(this.name, CALL_MS);
  }

  kill(): Promise<void> {
    return this.#stage.processes.kill(this.name);
  }
}
