/**
 * A cluster that already runs, reached through the user's functions. They may throw, hang, or return values in any
 * usual form. A write that throws or hangs may still take effect, so its outcome is unknown, never a failure.
 */
import { checkFields, LightconeError, type OptionFields } from '../../../base/core/index.ts';
import type { Fault } from '../../../verdicts/scenario/index.ts';
import type { Completion } from '../../../verdicts/workloads/index.ts';
import type { ObservedBelief } from '../../adapters/index.ts';
import { codeOf } from '../system/deadlines.ts';
import { pause } from '../system/pause.ts';
import type { ConsensusAnswer } from './consensus-answer.ts';
import { withElections } from './election-target.ts';
import type { LiveCluster, LiveOperation } from './live-cluster.ts';
import { freshKeyPrefix, liveTarget, type OpenTarget } from './live-target.ts';
import { ReadValues } from './read-values.ts';
import { hiddenAddress, hiddenAddresses, hideSecrets, reportNames, secretHider } from './secrets.ts';
import { dataNodesOf, type TargetProfile } from './target.ts';
import { call, type Hide, messageOf, type Role, shown, type UserContext, type UserFunction, type UserFunctions } from './user-calls.ts';
import { UserLiars } from './user-liars.ts';
import { healsByOneGroup, UserNetwork } from './user-network.ts';
import { isRefusal } from './write-refusal.ts';

/** A running cluster, described by the functions that reach it. Each of them may be asynchronous. */
export interface ClusterUnderTest {
  /** Names or addresses. The functions get them back unchanged. */
  readonly nodes: readonly string[];
  /** Writes through this node. The write is acknowledged unless this throws, times out, or returns `false`, an error, or an object such as `{ ok: false }` or `{ ok: 0 }`. */
  write(node: string, key: string, value: string): unknown;
  /** Reads through this node. Returns the value as a string, number or Buffer, and null or undefined if there is none. */
  read(node: string, key: string): unknown;
  /** The entry of `nodes` that this node takes for the leader, or null. `true` stands for the node itself. */
  leader?(node: string): unknown;
  /** Cuts the groups off from each other, and resolves when that is in force. It may also drop messages inside the groups. */
  partition?(groups: string[][], options: { readonly messageLossRate: number }): unknown;
  /** Undoes `partition`. It is called after each, even if `partition` failed or the test was aborted. */
  heal?(): unknown;
  /** Makes this node tell different nodes different things. The Byzantine tests need it, and the next two functions. */
  configureByzantineBehavior?(node: string): unknown;
  /** Makes a liar a correct node again. It is called after each `configureByzantineBehavior`, like `heal`. */
  restoreNormalBehavior?(node: string): unknown;
  /** Runs one instance of consensus on the proposal. Returns what the honest nodes decided and received. */
  attemptConsensus?(proposal: string, honestNodes: string[]): ConsensusAnswer | null | PromiseLike<ConsensusAnswer | null>;
  /** Another name for `configureByzantineBehavior`. */
  makeByzantine?(node: string): unknown;
  /** The name in reports. */
  readonly name?: string;
  /** What the cluster promises. The default is `linearizable`. */
  readonly consistency?: 'linearizable' | 'sequential' | 'causal' | 'eventual';
  /** False if no other node takes over by itself when the leader is cut off. The default is true. */
  readonly failover?: boolean;
  /** `leader` if followers refuse reads. The default is `any`: a node that answers no reads is taken to be down. */
  readonly reads?: 'any' | 'leader';
  /** The entries of `nodes` that vote but hold no data, such as an arbiter. They are cut off like the others, and never read or written. */
  readonly witnesses?: readonly string[];
  /** The time for one call of `write`, `read` or `leader`. The default is 1,000. An election or `attemptConsensus` gets ten times as long. */
  readonly timeoutMs?: number;
}

const CLUSTER_FIELDS: OptionFields<ClusterUnderTest> = {
  nodes: 'refuse',
  write: { otherNames: ['performWrite'] },
  read: { otherNames: ['performRead'] },
  leader: 'refuse',
  partition: { otherNames: ['applyNetworkPartition'] },
  heal: { otherNames: ['restoreNetwork'] },
  configureByzantineBehavior: 'warn',
  restoreNormalBehavior: 'warn',
  attemptConsensus: 'warn',
  makeByzantine: 'warn',
  name: 'warn',
  consistency: { otherNames: ['consistencyModel'] },
  failover: 'refuse',
  reads: 'warn',
  witnesses: { otherNames: ['arbiters'] },
  timeoutMs: 'refuse',
};

/** A cluster that needs no `write` and `read`, because it has the Byzantine functions or a subclass supplies methods. */
export type PartialCluster = Pick<ClusterUnderTest, 'nodes'> & Partial<ClusterUnderTest>;

/** The methods of a subclass. They take precedence over the fields of the cluster. */
export interface Subclass {
  readonly name: string;
  readonly functions: UserFunctions;
  /** Present if `makeByzantine` may be called although nothing undoes it. It collects those nodes, and outlives one test. */
  readonly unrestored?: Set<string>;
  describeMissing(roles: readonly Role[]): string;
}

const times = { operationMs: 1000, firstContactMs: 5000, recoverMs: 30_000, failoverMs: 60_000, fixedCutMs: 5000, retryMs: 200 } as const;
/** The numbers of concurrent calls for each node that are tried, one after another. */
const CONCURRENCIES = [1, 2, 4, 8, 16, 32];
const consistencies = ['linearizable', 'sequential', 'causal', 'eventual'];
/** The fields that can fill each role. Messages name the first. */
const fieldNames: { readonly [R in Role]?: readonly (keyof ClusterUnderTest)[] } = {
  write: ['write'],
  read: ['read'],
  partition: ['partition'],
  heal: ['heal'],
  lie: ['configureByzantineBehavior', 'makeByzantine'],
  stopLying: ['restoreNormalBehavior'],
  consensus: ['attemptConsensus'],
};

class UserCluster implements LiveCluster {
  readonly hasLocalReads = false;
  readonly failoverMs: number;
  readonly #cluster: PartialCluster;
  /** The user's name of each node, by the name in reports. */
  readonly #nodes: ReadonlyMap<string, string>;
  readonly #dataNodes: readonly string[];
  readonly #timeoutMs: number;
  readonly #signal: AbortSignal;
  /** The number of nodes that answered reads at the first contact. */
  #readable: number | null = null;
  #concurrency = 1;
  #lastError = '';
  readonly #hide: Hide;
  readonly #values: ReadValues;
  readonly #functions: UserFunctions;
  readonly #network: UserNetwork;

  constructor(cluster: PartialCluster, context: UserContext, network: UserNetwork, dataNodes: readonly string[]) {
    this.#cluster = cluster;
    this.#nodes = context.addresses;
    this.#dataNodes = dataNodes;
    this.#hide = context.hide;
    this.#timeoutMs = cluster.timeoutMs ?? times.operationMs;
    this.#signal = context.signal;
    this.#functions = context.functions;
    this.#network = network;
    this.#values = new ReadValues(context.functions.read?.name ?? 'read', (value) => shown(value, context.hide));
    this.failoverMs = healsByOneGroup(context.functions) ? 0 : times.failoverMs;
  }

  /** Waits until some node accepts a write, and as many nodes answer reads as at first. Throws LC_USAGE if `read` is unusable. */
  async ready(): Promise<string | null> {
    const [nodes, key] = [this.#dataNodes, `${freshKeyPrefix()}ready`];
    const endMs = performance.now() + (this.#readable === null ? times.firstContactMs : times.recoverMs);
    const served = async (operation: LiveOperation): Promise<number> =>
      (await Promise.all(nodes.map((node) => this.invoke(0, node, operation)))).filter(({ outcome }) => outcome === 'ok').length;
    for (; ; await pause(times.retryMs, this.#signal)) {
      const writable = await served({ f: 'write', key, value: 1 });
      const readable = writable === 0 ? 0 : await served({ f: 'read', key });
      const strange = this.#values.findings().undecided;
      if (strange !== null && readable === 0 && this.#readable === null)
        throw new LightconeError('LC_USAGE', `${strange}: return the value, and null where there is none`);
      const late = performance.now() >= endMs || this.#signal.aborted;
      if (readable >= (this.#readable ?? 1) || (late && readable > 0)) {
        if (this.#readable === null) {
          await served({ f: 'read', key: `${key}_missing` });
          this.#concurrency = Math.min(...(await Promise.all(nodes.map((node) => this.#measureConcurrency(node, key)))));
        }
        this.#readable = Math.min(readable, this.#readable ?? readable);
        return null;
      }
      if (late) return `no node ${writable === 0 ? 'acknowledged a write' : 'answered a read'}; the last error: ${this.#lastError}`;
    }
  }

  /**
   * The user's functions may queue their calls on one connection. Too many at once would then time out, so this finds
   * how many add at most a quarter of the time-out to a single one. A node that does not answer in time sets no limit.
   */
  async #measureConcurrency(node: string, key: string): Promise<number> {
    const timeOf = async (count: number, operation: LiveOperation): Promise<number> => {
      const startMs = performance.now();
      await Promise.all(Array.from({ length: count }, () => this.invoke(0, node, operation)));
      return performance.now() - startMs;
    };
    let [aloneMs, allowed] = [0, 1];
    for (const count of CONCURRENCIES) {
      const tookMs = Math.max(await timeOf(count, { f: 'write', key, value: 1 }), await timeOf(count, { f: 'read', key }));
      if (count === 1) aloneMs = tookMs;
      if (aloneMs >= 0.99 * this.#timeoutMs) return Math.max(...CONCURRENCIES);
      if (tookMs > Math.min(aloneMs + this.#timeoutMs / 4, 0.99 * this.#timeoutMs) || this.#signal.aborted) break;
      allowed = count;
    }
    return allowed;
  }

  concurrency(): number {
    return this.#concurrency;
  }

  async invoke(_connection: number, name: string, { f, key, value }: LiveOperation): Promise<Completion> {
    const [operation, node] = [this.#functions[f] as UserFunction, this.#nodes.get(name) as string];
    if (f === 'write') this.#values.written(key, value as number);
    try {
      const found = await call(
        () => (f === 'write' ? operation.call(node, key, String(value)) : operation.call(node, key)),
        this.#timeoutMs,
      );
      if (this.#network.mayHaveExpired) return { outcome: f === 'write' ? 'info' : 'fail', code: 'PARTITION_EXPIRED' };
      if (f === 'write') {
        if (!isRefusal(found)) return { outcome: 'ok' };
        throw Object.assign(new Error(`it returned ${found instanceof Response ? `HTTP ${found.status}` : shown(found, this.#hide)}`), {
          code: 'NOT_OK',
        });
      }
      if (found instanceof Error) throw found;
      const number = this.#values.read(name, key, found);
      return number === undefined ? { outcome: 'fail', code: 'UNEXPECTED_VALUE' } : { outcome: 'ok', value: number };
    } catch (error) {
      this.#lastError = `\`${operation.name}\` at ${name}: ${messageOf(error, this.#hide)}`;
      return { outcome: f === 'write' ? 'info' : 'fail', code: this.#hide(codeOf(error ?? {})) };
    }
  }

  async beliefs(name: string): Promise<readonly ObservedBelief[]> {
    if (this.#cluster.leader === undefined) return [];
    const found = await call(() => this.#cluster.leader?.(this.#nodes.get(name) as string), this.#timeoutMs).catch(() => undefined);
    if (found === undefined) return [];
    const leader = found === true ? name : ([...this.#nodes].find(([, node]) => node === found)?.[0] ?? null);
    return [
      { kind: 'role', value: leader === name ? 'leader' : 'follower' },
      { kind: 'leader', value: leader },
    ];
  }

  inject(faults: readonly Fault[]): Promise<string | null> {
    return this.#network.inject(faults);
  }

  heal(): Promise<void> {
    return this.#network.heal();
  }

  async finish(): ReturnType<LiveCluster['finish']> {
    const findings = this.#values.findings();
    this.#values.forgetFindings();
    return findings;
  }
}

/** Throws LC_USAGE. Files are loaded without a check of their types. */
function check(cluster: PartialCluster, source: string, needsOperations: boolean): void {
  const refuse = (field: keyof ClusterUnderTest, wanted: string): never => {
    throw new LightconeError(
      'LC_USAGE',
      `${source}: \`${field}\` must be ${wanted}, not ${shown(hiddenAddresses(cluster[field]), hideSecrets)}`,
      { field },
    );
  };
  const { nodes, name, consistency, failover, reads, witnesses, timeoutMs } = cluster;
  const named = Array.isArray(nodes) && nodes.length > 0 && nodes.every((node) => typeof node === 'string' && node !== '');
  if (!named || new Set(nodes).size < nodes.length) refuse('nodes', 'a list of distinct names or addresses');
  for (const field of ['write', 'read'] as const) if (needsOperations && cluster[field] === undefined) refuse(field, 'a function');
  for (const field of ['write', 'read', 'leader', 'partition', 'heal'] as const)
    if (cluster[field] !== undefined && typeof cluster[field] !== 'function') refuse(field, 'a function');
  if (name !== undefined && typeof name !== 'string') refuse('name', 'a string');
  if (consistency !== undefined && !consistencies.includes(consistency)) refuse('consistency', `one of ${consistencies.join(', ')}`);
  if (failover !== undefined && typeof failover !== 'boolean') refuse('failover', 'true or false');
  if (reads !== undefined && reads !== 'any' && reads !== 'leader') refuse('reads', "'any' or 'leader'");
  const areNodes = Array.isArray(witnesses) && witnesses.every((node) => nodes.includes(node));
  if (witnesses !== undefined && (!areNodes || nodes.every((node) => witnesses.includes(node))))
    refuse('witnesses', 'a list of some, but not all, entries of `nodes`');
  if (timeoutMs !== undefined && !(Number.isFinite(timeoutMs) && timeoutMs > 0 && timeoutMs <= 600_000))
    refuse('timeoutMs', 'a number above 0 and up to 600000');
}

function functionsOf(cluster: PartialCluster): UserFunctions {
  const functions: { [R in Role]?: UserFunction } = {};
  for (const role of Object.keys(fieldNames) as Role[]) {
    const name = fieldNames[role]?.find((field) => typeof cluster[field] === 'function');
    if (name !== undefined) functions[role] = { name, call: (...args) => Reflect.apply(cluster[name] as () => unknown, cluster, args) };
  }
  return functions;
}

/** Names the functions that each kind of test lacks. */
function lacksOf(functions: UserFunctions, subclass?: Subclass): NonNullable<TargetProfile['lacks']> {
  const describe = (roles: readonly Role[]): string | undefined => {
    const missing = roles.filter((role) => functions[role] === undefined);
    if (missing.length === 0) return undefined;
    const fields = missing.map((role) => `\`${fieldNames[role]?.[0]}\``);
    return subclass?.describeMissing(missing) ?? `the cluster has no ${fields.join(' and no ')} function`;
  };
  const unrestored = [...(subclass?.unrestored ?? [])].join(', ');
  const mayLeaveLiars = subclass?.unrestored !== undefined && (functions.lie?.name ?? 'makeByzantine') === 'makeByzantine';
  const network: Role[] = healsByOneGroup(functions) ? [] : ['partition', 'heal'];
  const stillLying = unrestored === '' ? undefined : `an earlier test left ${unrestored} lying: ${describe(['stopLying'])}`;
  const operations = describe(['write', 'read']) ?? stillLying;
  const lacks = {
    operations,
    partitions: describe(network),
    liars: describe(mayLeaveLiars ? ['lie', 'consensus'] : ['lie', 'stopLying', 'consensus']),
    leaders:
      subclass === undefined || operations === undefined ? undefined : (stillLying ?? describe([...network, 'elect', 'write', 'read'])),
  };
  return Object.fromEntries(Object.entries(lacks).filter(([, reason]) => reason !== undefined));
}

/** `source` names the object in error messages. Throws LC_USAGE. */
export function clusterTarget(cluster: PartialCluster, source: string, signal: AbortSignal, subclass?: Subclass): OpenTarget {
  checkFields(source, cluster, CLUSTER_FIELDS, { unknown: 'ignore' });
  const functions = { ...functionsOf(cluster), ...subclass?.functions };
  check(cluster, source, subclass === undefined && functions.lie === undefined && functions.consensus === undefined);
  const name = hiddenAddress(cluster.name ?? subclass?.name ?? 'the cluster');
  const { consistency = 'linearizable', failover = true, timeoutMs = times.operationMs } = cluster;
  const nodes = reportNames(cluster.nodes);
  const lacks = lacksOf(functions, subclass);
  const unverifiedHeal = 'whether the network was restored: without `restoreNetwork`, `applyPartition` with one group ends each partition';
  const profile: TargetProfile = {
    consistency,
    failover,
    strict: false,
    faults: lacks.partitions === undefined ? ['partition', 'loss'] : [],
    userPartitions: true,
    leaderReads: cluster.reads === 'leader',
    witnesses: nodes.filter((_, i) => cluster.witnesses?.includes(cluster.nodes[i] as string)),
    elections: functions.elect !== undefined,
    lacks,
    ...(healsByOneGroup(functions) ? { fixedCutMs: times.fixedCutMs, notTested: [unverifiedHeal] } : {}),
  };
  const addresses = new Map(nodes.map((node, i) => [node, cluster.nodes[i] as string]));
  const context: UserContext = { functions, addresses, hide: secretHider(cluster.nodes), signal, protocolTimeoutMs: 10 * timeoutMs };
  const [network, dataNodes] = [new UserNetwork(context), dataNodesOf(profile, nodes)];
  const description = { name: `${name} (running, ${nodes.length} nodes)`, scenarioTarget: name, nodes, profile };
  const target = liveTarget(description, new UserCluster(cluster, context, network, dataNodes), signal);
  return {
    ...(functions.elect === undefined ? target : withElections(target, context, network)),
    lying: new UserLiars(context, network, dataNodes, subclass?.unrestored ?? new Set()),
    facts: () => ({}),
    close: async () => undefined,
    nameOf: (address) => nodes[cluster.nodes.indexOf(address)],
    withoutSecrets: context.hide,
  };
}
