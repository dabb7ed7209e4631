/** Reads what one Redis server or Sentinel says, and remembers what the next reading is compared with. */
import { nodeAt, type RedisAddress, RedisConnection, type RedisReply, redisFields } from '../../../../clusters/adapters/index.ts';
import type { AccessProblem, Answer, ReportedFault, Silence, SkippedComparison, StoredData, View } from '../../polling/view.ts';
import { clockReading } from '../clock-reading.ts';
import { Renewal } from '../renewal.ts';
import { isOutage, silenceOf, turnsClientsAway } from '../silence.ts';
import type { Stall } from '../stall.ts';
import { type ClusterNode, clusterNodesOf } from './cluster.ts';
import { countOf, type Fields, fenceFaults, isNearlyFull, type Writability, writabilityOf } from './commit.ts';
import { ClientProgress } from './progress.ts';
import { roleView } from './role.ts';
import { storedOf } from './stored.ts';

/** `CLUSTER NODES` is long. It is read when `CLUSTER INFO` or the role changes, and at this interval. */
const NODES_MS = 30_000;
const RENEW_MS = 4000;
/** Sentinel changes a role in one transaction (`sentinelSendSlaveOf`), which an unknown command aborts. */
const FAILOVER_COMMANDS = ['SLAVEOF', 'CONFIG', 'CLIENT'];
const CLUSTER_FIELDS = ['state', 'slots_assigned', 'slots_fail', 'known_nodes', 'size', 'current_epoch', 'my_epoch'];

/** A primary that a Sentinel monitors. */
export interface Service {
  readonly primary: Fields;
  readonly replicas: readonly Fields[];
  /** The Sentinel refused to list them. */
  readonly hidesReplicas?: boolean;
  /** Whether enough Sentinels are reachable for a fail-over. Null: it refused to say. */
  readonly hasQuorum: boolean | null;
}

export interface Reading {
  readonly node: string;
  readonly info: Fields;
  readonly clock: Pick<Answer, 'clock'>;
  /** Of a primary. */
  readonly writability?: Writability;
  /** It holds no keys, or has restarted since the previous reading and loaded none. */
  readonly isEmpty: boolean;
  /** Of a primary. */
  readonly stored?: StoredData;
  readonly stall?: Stall;
  readonly faults?: readonly ReportedFault[];
  readonly notCompared?: readonly SkippedComparison[];
  /** It has turned a client away since the previous reading. */
  readonly hasRejected?: boolean;
  /** The commands that it refused. */
  readonly access?: readonly AccessProblem[];
  /** Of a node of a Redis Cluster. Either part is empty if its command was refused. */
  readonly cluster?: { readonly info: Fields; readonly nodes: readonly ClusterNode[] };
  /** Of a Sentinel. */
  readonly service?: Service;
}

export const isReading = (one: Reading | View): one is Reading => 'info' in one;
export const addressIn = ({ ip, port }: Fields): string => nodeAt(ip, port);

const listOf = (reply: RedisReply): readonly Fields[] => (Array.isArray(reply) ? reply.map(redisFields) : []);

/** A command that failed, and thereby ends a reading. */
class Failure extends Error {
  readonly code: string;
  readonly isTurnedAway: boolean;

  constructor({ code, isTurnedAway = false }: { readonly code: string; readonly isTurnedAway?: boolean }) {
    super(code);
    this.code = code;
    this.isTurnedAway = isTurnedAway;
  }
}

/** Whether an error concerns only the command, so that others may still be answered. */
const isRefusal = (code: string): boolean => !isOutage(code) && !/^(NOAUTH|WRONGPASS|DENIED|NOT_RESP|TLS_\w+)$/.test(code);

export class RedisReader {
  readonly #address: RedisAddress;
  readonly #connection: RedisConnection;
  readonly #renewal = new Renewal(RENEW_MS);
  readonly #progress = new ClientProgress();
  /** The commands that were refused in the current reading. */
  #access: AccessProblem[] = [];
  #before: Fields | null = null;
  #stored: StoredData | undefined;
  #commands: { readonly key: string; readonly reply: RedisReply } | null = null;
  #nodes: { readonly key: string; readonly untilMs: number; readonly nodes: readonly ClusterNode[] } | null = null;

  constructor(address: RedisAddress) {
    this.#address = address;
    this.#connection = new RedisConnection(address);
  }

  /** `isWatched` tells whether a server that a Sentinel names is one of this cluster. */
  async read(timeoutMs: number, isWatched: (server: Fields) => boolean, hasSentinels: boolean): Promise<Reading | View> {
    const { node, user = 'default', isSentinel } = this.#address;
    // A full server shows that in INFO, and a client would take the watcher's place.
    if (this.#renewal.takeTurn() && !isNearlyFull(this.#before ?? {})) this.#connection.close();
    this.#connection.begin(timeoutMs);
    this.#access = [];
    try {
      const one = await this.#read(isWatched);
      return hasSentinels && isReading(one) && one.service === undefined ? await this.#withFailoverCommands(one) : one;
    } catch (error) {
      if (!(error instanceof Failure)) throw error;
      if (error.isTurnedAway) return turnsClientsAway(node, error.code);
      const silence = silenceOf(node, error.code);
      if (isSentinel === true && error.code === 'NOAUTH') return { ...silence, silence: 'wants a password: set sentinelPasswordFile' };
      if (error.code !== 'NOPERM') return silence;
      const more = isSentinel === true ? ' +sentinel|masters +sentinel|replicas +sentinel|ckquorum' : '';
      return {
        ...silence,
        grant: `ACL SETUSER ${user} +info${this.#before?.cluster_enabled === '1' ? ' +cluster|info +cluster|nodes' : more}`,
      };
    }
  }

  /** Reports missing commands that Sentinel needs for a failover. Commands are renamed only at startup, so the check runs rarely. */
  async #withFailoverCommands(reading: Reading): Promise<Reading> {
    const key = `${reading.info.run_id} ${Math.floor(performance.now() / NODES_MS)}`;
    if (this.#commands?.key !== key) {
      const result = await this.#connection.ask('COMMAND', 'INFO', ...FAILOVER_COMMANDS);
      if ('code' in result && !isRefusal(result.code)) throw new Failure(result);
      this.#commands = { key, reply: 'reply' in result ? result.reply : null };
    }
    const { reply } = this.#commands;
    if (!Array.isArray(reply)) return { ...reading, notCompared: [{ what: 'failover commands', reason: 'that needs +command|info' }] };
    const missing = FAILOVER_COMMANDS.filter((_, i) => reply[i] === null).join(' and ');
    const reason = `has renamed or disabled ${missing}, so a failover fails unless every Sentinel has the new name (rename-command)`;
    return missing === '' ? reading : { ...reading, faults: [...(reading.faults ?? []), { state: 'degraded', reason }] };
  }

  /** Makes the next reading fetch the nodes of the cluster. */
  forgetNodes(): void {
    this.#nodes = null;
  }

  close(): void {
    this.#connection.close();
  }

  async #read(isWatched: (server: Fields) => boolean): Promise<Reading | View> {
    const { node, user = 'default' } = this.#address;
    const askedMs = Date.now();
    const answer = await this.#connection.ask('INFO');
    if ('code' in answer) return await this.#withoutInfo(new Failure(answer));
    const info = redisFields(answer.reply);
    const clock = clockReading(Number(info.server_time_usec) / 1000, askedMs, Date.now());
    if (info.run_id === undefined) return silenceOf(node, 'NOT_REDIS');
    if (info.sentinel_masters !== undefined) return await this.#asSentinel({ node, info, clock, isEmpty: true }, isWatched);
    if (info.role === undefined) return silenceOf(node, 'NOT_REDIS');
    // Its offset and keys mean nothing yet.
    if (info.loading === '1') return silenceOf(node, 'LOADING');
    const before = this.#before;
    this.#before = info;
    const stored = storedOf(info, before, this.#stored);
    this.#stored = stored;
    const hasRejected = before?.run_id === info.run_id && Number(info.rejected_connections) > Number(before.rejected_connections);
    // Clients may write before the first look. Keys from an append-only file or from a primary are not counted as loaded.
    const loadedNothing = info.aof_enabled === '0' && info.rdb_last_load_keys_loaded === '0' && info.second_repl_offset === '-1';
    const isEmpty = countOf(info, 'keys') === 0 || (before !== null && before.run_id !== info.run_id && loadedNothing);
    const cluster = info.cluster_enabled === '1' ? { cluster: await this.#cluster(info) } : {};
    const setting = (name: string): Promise<string | null> => this.#setting(name);
    const leading = info.role === 'master' ? { stored, writability: await writabilityOf(info, before, setting, user) } : {};
    const faults = await fenceFaults(info, setting, user);
    const stall = info.role === 'master' ? await this.#progress.observe(info, () => this.#listClients(), performance.now()) : 'none';
    return { node, info, clock, isEmpty, hasRejected, stall, faults, access: this.#access, ...cluster, ...leading };
  }

  /** `ROLE` does not show shards, so it stands in only at a server that is known to have none. Throws the failure otherwise. */
  async #withoutInfo(failure: Failure): Promise<Answer> {
    if (!isRefusal(failure.code)) throw failure;
    const isAlone = redisFields(await this.#tryAsk('HELLO', '2')).mode === 'standalone';
    const view = isAlone ? roleView(this.#address.node, await this.#tryAsk('ROLE'), this.#refusal(['INFO'], failure.code)) : null;
    if (view === null) throw failure;
    return view;
  }

  async #asSentinel(reading: Reading, isWatched: (server: Fields) => boolean): Promise<Reading | Silence> {
    const { node, service } = this.#address;
    const all = listOf(await this.#ask('SENTINEL', 'MASTERS'));
    const fitting = all.filter((one) => (service === undefined ? all.length === 1 || isWatched(one) : one.name === service));
    const [primary] = fitting;
    if (primary?.name === undefined || fitting.length > 1) {
      const silence = service === undefined ? 'is a Sentinel, and it is unclear which primary is meant' : `monitors no primary ${service}`;
      return { node, silence, cause: 'watcher', grant: `write redis-sentinel://${node}/NAME`, membership: 'monitor' };
    }
    const replicas = await this.#tryAsk('SENTINEL', 'REPLICAS', primary.name);
    const quorum = await this.#connection.ask('SENTINEL', 'CKQUORUM', primary.name);
    const isRefused = 'code' in quorum && quorum.code !== 'NOQUORUM';
    if (isRefused && !isRefusal(quorum.code)) throw new Failure(quorum);
    if (isRefused) this.#access.push(this.#refusal(['SENTINEL', 'CKQUORUM'], quorum.code));
    const hasQuorum = isRefused ? null : 'reply' in quorum;
    return {
      ...reading,
      access: this.#access,
      service: { primary, replicas: listOf(replicas), hidesReplicas: replicas === null, hasQuorum },
    };
  }

  async #cluster({ run_id, role, master_host, master_port }: Fields): Promise<NonNullable<Reading['cluster']>> {
    const info = redisFields(await this.#tryAsk('CLUSTER', 'INFO'));
    const key = [run_id, role, master_host, master_port, ...CLUSTER_FIELDS.map((name) => info[`cluster_${name}`])].join();
    if (this.#nodes?.key !== key || performance.now() > this.#nodes.untilMs) {
      const reply = await this.#tryAsk('CLUSTER', 'NODES');
      if (reply === null) return { info, nodes: [] };
      const nodes = clusterNodesOf(String(reply));
      this.#nodes = { key, nodes, untilMs: performance.now() + NODES_MS * (0.5 + Math.random()) };
    }
    return { info, nodes: this.#nodes.nodes };
  }

  async #listClients(): Promise<string | null> {
    const result = await this.#connection.ask('CLIENT', 'LIST', 'TYPE', 'normal');
    return 'reply' in result ? String(result.reply) : null;
  }

  async #setting(name: string): Promise<string | null> {
    const result = await this.#connection.ask('CONFIG', 'GET', name);
    if ('reply' in result) return redisFields(result.reply)[name] ?? null;
    if (isRefusal(result.code)) return null;
    throw new Failure(result);
  }

  #refusal(command: readonly string[], code: string): AccessProblem {
    const words = command.slice(0, 2);
    const grant =
      code === 'NOPERM' ? `ACL SETUSER ${this.#address.user ?? 'default'} +${words.join('|').toLowerCase()}` : 'enable it under that name';
    return { problem: `refuses the command ${words.join(' ')}`, grant };
  }

  /** Null if the server refuses the command, which is then noted. */
  async #tryAsk(...command: readonly string[]): Promise<RedisReply> {
    const result = await this.#connection.ask(...command);
    if ('reply' in result) return result.reply;
    if (!isRefusal(result.code)) throw new Failure(result);
    this.#access.push(this.#refusal(command, result.code));
    return null;
  }

  async #ask(...command: readonly string[]): Promise<RedisReply> {
    const result = await this.#connection.ask(...command);
    if ('code' in result) throw new Failure(result);
    return result.reply;
  }
}
