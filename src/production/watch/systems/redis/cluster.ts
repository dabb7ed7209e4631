/** Redis Cluster: which servers form a shard, and whether every hash slot is served. */

import { nodeAt } from '../../../../clusters/adapters/index.ts';
import { type Answer, hasAnswered, type ReportedFault, type Silence, type View } from '../../polling/view.ts';
import { datalessFields } from '../dataless.ts';
import { listed } from '../words.ts';
import type { Reading } from './reader.ts';

const SLOTS = 16_384;
const NAME_LENGTH = 8;

/** A line of `CLUSTER NODES`. */
export interface ClusterNode {
  readonly id: string;
  readonly address: string;
  readonly isMyself: boolean;
  /** Whether the node has neither failed nor set `cluster-replica-no-failover`. */
  readonly isPromotable: boolean;
  /** The id of a replica's primary. */
  readonly primary: string | null;
  readonly epoch: number;
  readonly slots: readonly (readonly [first: number, last: number])[];
}

/** Slots in brackets are being migrated, and still belong to their owner. */
export const clusterNodesOf = (text: string): readonly ClusterNode[] =>
  text.split('\n').flatMap((line) => {
    const [id = '', endpoint = '', flags = '', primary = '-', , , epoch, , ...slots] = line.trim().split(' ');
    const [, host, port] = /^(.*):(\d+)$/.exec(endpoint.split('@')[0] ?? '') ?? [];
    if (port === undefined || /handshake|noaddr/.test(flags)) return [];
    const ranges = slots.filter((range) => /^\d/.test(range)).map((range) => range.split('-').map(Number));
    return {
      id,
      address: nodeAt(host, port),
      isMyself: flags.includes('myself'),
      isPromotable: !flags.split(',').some((flag) => ['fail', 'fail?', 'nofailover'].includes(flag)),
      primary: primary === '-' ? null : primary,
      epoch: Number(epoch),
      slots: ranges.map(([first = 0, last = first]) => [first, last] as const),
    };
  });

export const myselfIn = ({ cluster }: Reading): ClusterNode | undefined => cluster?.nodes.find(({ isMyself }) => isMyself);

/** The reading with the newest picture of the cluster. A node that was removed keeps its epoch, but knows no slots. */
export function newestOf(readings: readonly Reading[]): Reading | undefined {
  const epochOf = ({ cluster }: Reading): number => Number(cluster?.info.cluster_current_epoch ?? -1);
  const knowsSlots = ({ cluster }: Reading): number => Number(Number(cluster?.info.cluster_slots_assigned) > 0);
  return readings.toSorted((a, b) => knowsSlots(b) - knowsSlots(a) || epochOf(b) - epochOf(a))[0];
}

/** A node that was just added or removed serves no keys, and is no shard. */
function withoutSlots({ node, cluster, instance, aliases = [] }: Answer): Answer {
  return { node, cluster, instance, aliases, ...datalessFields('monitor') };
}

/** While one slot changes hands, two primaries may claim it. Rivals claim all slots of one of them. */
const covers = (a: ClusterNode, b: ClusterNode): boolean =>
  a.id !== b.id && b.slots.length > 0 && b.slots.every(([first, last]) => a.slots.some(([from, to]) => from <= first && last <= to));

/** Slots without an owner stop the writes to their keys even if the cluster's state is `ok` (`cluster-require-full-coverage no`). */
function faultsOf(all: readonly Reading[]): readonly ReportedFault[] {
  const primaries = all.filter(({ cluster }) => cluster?.info.cluster_slots_assigned !== undefined);
  if (primaries.length === 0) return [];
  const allSay = (holds: (info: { readonly [name: string]: string }) => boolean): boolean =>
    primaries.every(({ cluster }) => holds(cluster?.info ?? {}));
  // Peers never learn that an owner has given up a slot, so one primary's word counts.
  if (!allSay((info) => Number(info.cluster_slots_assigned) === SLOTS))
    return [{ state: 'cannot-write', reason: 'knows hash slots without an owner' }];
  const reason = 'knows hash slots whose primary has failed';
  return allSay((info) => Number(info.cluster_slots_fail) > 0) ? [{ state: 'cannot-write', reason }] : [];
}

/** A replica needs the votes of a majority of the primaries with slots. A cluster without any replica is not meant to fail over. */
function failoverFaults(nodes: readonly ClusterNode[], readings: readonly Reading[]): readonly ReportedFault[] {
  const owners = nodes.filter(({ slots }) => slots.length > 0);
  if (owners.length === 0 || nodes.every(({ primary }) => primary === null)) return [];
  const degraded = (why: string): readonly ReportedFault[] => [
    { state: 'degraded', reason: `is in a cluster that could not fail over: ${why}` },
  ];
  if (owners.length < 3) return degraded('an election needs at least three primaries with slots');
  const cutOff = new Set(readings.filter(({ cluster }) => cluster?.info.cluster_state === 'fail').map((reading) => myselfIn(reading)?.id));
  const covered = new Set(nodes.filter(({ id, isPromotable }) => isPromotable && !cutOff.has(id)).map(({ primary }) => primary));
  const orphans = owners.filter(({ id }) => !covered.has(id)).map(({ address }) => address);
  return orphans.length === 0 ? [] : degraded(`no replica can take over from ${listed(orphans.sort())}`);
}

/** A node that refuses `CLUSTER NODES`, and that no other node places, cannot be compared: primaries of different shards are no rivals. */
function withoutShard(view: View, readings: readonly Reading[]): View {
  const { cluster, access = [] } = readings.find(({ node }) => node === view.node) ?? {};
  if (cluster === undefined || cluster.nodes.length > 0 || access.length === 0) return view;
  const [silence, grant] = [listed(access.map(({ problem }) => problem)), access.map((one) => one.grant).join('; ')];
  return { node: view.node, silence, cause: 'watcher', grant };
}

export class ClusterShards {
  /** A shard is named after the node that led it when it was first seen: its slots and its primary may change. By node id. */
  #names: ReadonlyMap<string, string> = new Map();
  /** The node id of each configured address, once it has answered. */
  readonly #ids = new Map<string, string>();

  /** The views with their shards, and the servers that claim another's slots. */
  judge(views: readonly View[], readings: readonly Reading[]): { readonly views: readonly View[]; readonly rivals: readonly string[] } {
    const own = new Map(readings.flatMap((reading) => (myselfIn(reading) === undefined ? [] : [[reading.node, reading] as const])));
    const newest = newestOf([...own.values()]);
    const unplaced = (view: View): View => withoutShard(view, readings);
    if (newest === undefined) return { views: views.map(unplaced), rivals: [] };
    // What a node says of itself takes precedence over gossip.
    const nodes = new Map((newest.cluster?.nodes ?? []).map((one) => [one.id, one]));
    for (const [node, reading] of own) {
      const myself = myselfIn(reading) as ClusterNode;
      nodes.set(myself.id, { ...myself, address: nodes.get(myself.id)?.address ?? myself.address });
      this.#ids.set(node, myself.id);
    }
    const owners = [...nodes.values()].filter(({ slots }) => slots.length > 0).sort((a, b) => b.epoch - a.epoch);
    const winnerOver = (one: ClusterNode): ClusterNode =>
      owners.find((other) => other === one || covers(other, one) || covers(one, other)) ?? one;
    const heads = new Map([...nodes.values()].map((one) => [one.id, winnerOver(nodes.get(one.primary ?? one.id) ?? one)]));
    this.#rename(heads);
    const nodeOf = ({ node }: View) => nodes.get(this.#ids.get(node) ?? '') ?? [...nodes.values()].find(({ address }) => address === node);
    const leading = [...own.values()].filter((reading) => (myselfIn(reading)?.slots.length ?? 0) > 0);
    const reporter = (leading[0] ?? newest).node;
    // A node that has forgotten its slots is still their owner for the others.
    const isSpare = ({ id, slots }: ClusterNode): boolean =>
      owners.length > 0 && slots.length === 0 && !newest.cluster?.nodes.some((other) => other.id === id && other.slots.length > 0);
    const rivals: string[] = [];
    const judged = views.map((view): View => {
      const one = nodeOf(view);
      const head = heads.get(one?.id ?? '');
      if (one === undefined || head === undefined) return unplaced(view);
      if (!hasAnswered(view)) return this.#silent(view, one, head);
      const isDeposed = one.primary === null && head !== one;
      if (isDeposed) rivals.push(view.node, ...views.filter((other) => nodeOf(other) === head).map(({ node }) => node));
      const inShard = this.#answer(view, one, isDeposed && head.epoch > one.epoch, own.get(view.node));
      const answer = isSpare(head) ? withoutSlots(inShard) : inShard;
      if (view.node !== reporter) return answer;
      const members = [...nodes.values()].map(({ id, address }) => ({ name: id, address, shard: this.#names.get(id) ?? '' }));
      const faults = [...faultsOf(leading.length > 0 ? leading : [newest]), ...failoverFaults([...nodes.values()], readings)];
      return { ...answer, members, faults: [...(answer.faults ?? []), ...faults] };
    });
    return { views: judged, rivals };
  }

  /** A primary without slots stops no writes when it is gone. */
  #silent(view: Silence, { id }: ClusterNode, head: ClusterNode): Silence {
    return head.slots.length === 0
      ? { ...view, membership: 'monitor' }
      : { ...view, membership: 'voter', shard: this.#names.get(id) ?? '' };
  }

  #answer(view: Answer, { id, address, epoch }: ClusterNode, isDeposed: boolean, reading: Reading | undefined): Answer {
    const answer = { ...view, shard: this.#names.get(id) ?? '', aliases: [id, address], members: [] };
    if (view.role !== 'primary') return answer;
    if (isDeposed) return { ...answer, heldBack: 'deposed', commit: { can: 'no', reason: `has lost its slots (config epoch ${epoch})` } };
    if (reading?.cluster?.info.cluster_state !== 'fail') return answer;
    return { ...answer, heldBack: 'read-only', commit: { can: 'no', reason: 'refuses all commands (cluster_state:fail)' } };
  }

  /** `heads`: the primary of each node's shard. Shards with slots keep their names first. */
  #rename(heads: ReadonlyMap<string, ClusterNode>): void {
    const chosen = new Map<ClusterNode, string>();
    const taken = new Set<string>();
    for (const head of [...new Set(heads.values())].sort((a, b) => b.slots.length - a.slots.length)) {
      const name = [this.#names.get(head.id), head.id.slice(0, NAME_LENGTH)].find((one) => one !== undefined && !taken.has(one)) ?? head.id;
      chosen.set(head, name);
      taken.add(name);
    }
    this.#names = new Map([...heads].map(([id, head]) => [id, chosen.get(head) as string]));
  }
}
