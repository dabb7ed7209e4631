/** Asks Redis servers, Sentinels and the nodes of a Redis Cluster for their state, all at the same time. It only reads. */

import type { RedisAddress, ServerAddress } from '../../../../clusters/adapters/index.ts';
import type { View } from '../../polling/view.ts';
import { withStall } from '../stall.ts';
import { ClusterShards, myselfIn } from './cluster.ts';
import type { Fields } from './commit.ts';
import { namedServers } from './discovery.ts';
import { addressIn, isReading, type Reading, RedisReader } from './reader.ts';
import { isPrimary, replicationView, sourceOf } from './replication.ts';
import { sentinelView, withSentinels } from './sentinel.ts';

/** As many as a configuration may name. */
const MAX_SERVERS = 1000;

/** The login and encryption for discovered servers. */
export type Discovery = Pick<ServerAddress, 'user' | 'password' | 'tls'>;

export class RedisCollector {
  /** The configured servers, and every server that was ever discovered. */
  readonly servers: RedisAddress[];
  readonly #configured: ReadonlySet<string>;
  readonly #discovery: Discovery | null;
  readonly #readers: Map<string, RedisReader>;
  readonly #shards = new ClusterShards();
  readonly #sentinels: Set<string>;
  /** The run id and node id in the latest answer of each server. */
  readonly #ids = new Map<string, readonly (string | undefined)[]>();
  /** Addresses that turned out to be other names of configured servers. */
  readonly #aliases = new Set<string>();

  constructor(servers: readonly RedisAddress[], discovery: Discovery | null = null) {
    this.servers = [...servers];
    this.#configured = new Set(servers.map(({ node }) => node));
    this.#discovery = discovery;
    this.#readers = new Map(servers.map((server) => [server.node, new RedisReader(server)]));
    this.#sentinels = new Set(servers.filter(({ isSentinel }) => isSentinel).map(({ node }) => node));
  }

  async look(timeoutMs: number): Promise<readonly View[]> {
    const first = await this.#read([...this.#readers.keys()], timeoutMs);
    const found = this.#discover(first.filter(isReading));
    const told = [...first.filter(({ node }) => this.#readers.has(node)), ...(await this.#read(found, timeoutMs))];
    const readings = told.filter(isReading);
    const holders = readings.filter(({ service }) => service === undefined);
    const nodes = new Set(this.#readers.keys());
    const sources = new Map(holders.filter((one) => !isPrimary(one)).map((one) => [one.node, sourceOf(one, holders, nodes)]));
    const servers = told
      .filter(({ node }) => !this.#sentinels.has(node))
      .map((one) =>
        isReading(one)
          ? withStall(replicationView(one, sources, nodes), one.stall ?? 'none', 'see CLIENT LIST, and try CLIENT UNPAUSE')
          : one,
      );
    const { views, rivals } = this.#shards.judge(servers, holders);
    for (const node of rivals) this.#readers.get(node)?.forgetNodes();
    const byNode = new Map(views.map((view) => [view.node, view]));
    const services = readings.flatMap(({ service }) => service ?? []);
    const viewOf = (one: Reading | View): View => {
      if (!isReading(one)) return byNode.get(one.node) ?? { ...one, membership: 'monitor' };
      return one.service === undefined ? (byNode.get(one.node) as View) : sentinelView(one, one.service, views, services);
    };
    return withSentinels(told.map(viewOf), services);
  }

  close(): void {
    for (const reader of this.#readers.values()) reader.close();
  }

  #read(nodes: readonly string[], timeoutMs: number): Promise<readonly (Reading | View)[]> {
    const isWatched = (server: Fields): boolean => this.#readers.has(addressIn(server)) || this.#isConfigured(server.runid ?? '');
    const read = async (node: string): Promise<Reading | View> => {
      const one = await (this.#readers.get(node) as RedisReader).read(timeoutMs, isWatched, this.#sentinels.size > 0);
      if (isReading(one)) this.#ids.set(node, [one.info.run_id, myselfIn(one)?.id]);
      if (isReading(one) ? one.service !== undefined : one.membership === 'monitor') this.#sentinels.add(node);
      return one;
    };
    return Promise.all(nodes.map(read));
  }

  #isConfigured(id: string): boolean {
    return [...this.#configured].some((node) => this.#ids.get(node)?.includes(id));
  }

  /** Adds the servers that are newly named and returns them. Drops discovered ones that are no longer named. */
  #discover(readings: readonly Reading[]): readonly string[] {
    const named = this.#discovery === null ? [] : namedServers(readings);
    if (named.length === 0) return [];
    for (const { address, id } of named) if (this.#isConfigured(id)) this.#aliases.add(address);
    const wanted = new Set(named.map(({ address }) => address).filter((address) => !this.#aliases.has(address)));
    const isComplete = readings.every(({ service }) => service?.hidesReplicas !== true);
    for (const [node, reader] of this.#readers) {
      if (!isComplete || this.#configured.has(node) || wanted.has(node)) continue;
      reader.close();
      this.#readers.delete(node);
    }
    const found: string[] = [];
    for (const node of wanted) {
      const [, host, port] = /^\[?([\w.:-]+?)\]?:(\d{1,5})$/.exec(node) ?? [];
      if (host === undefined || Number(port) > 65_535 || this.#readers.has(node) || this.#readers.size >= MAX_SERVERS) continue;
      const server = { ...this.#discovery, node, host, port: Number(port) };
      if (this.servers.every((known) => known.node !== node)) this.servers.push(server);
      this.#readers.set(node, new RedisReader(server));
      found.push(node);
    }
    return found;
  }
}

/** Returns the view of each server, in the order of the addresses. A server that does not answer within `timeoutMs` is silent. */
export async function lookAtRedis(servers: readonly ServerAddress[], timeoutMs: number): Promise<readonly View[]> {
  const collector = new RedisCollector(servers);
  return await collector.look(timeoutMs).finally(() => collector.close());
}
