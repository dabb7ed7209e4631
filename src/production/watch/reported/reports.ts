/** Judges what a service reports about its own cluster: who leads, and how many nodes answer. */
import { inspect } from 'node:util';
import { hiddenAddress, LightconeError } from '../../../base/core/index.ts';
import type { QuorumHealth } from '../graph/quorum-health.ts';

/** A node that acts as the leader: its name, or its name with the term, epoch or timeline that it leads. */
export type ActiveLeader = string | number | { readonly node: string | number; readonly epoch?: number | bigint | string };

export interface Leadership {
  /** Each node that claims to lead, once. */
  readonly claimants: readonly string[];
  /** The claimants that share an epoch. One without an epoch may share any. */
  readonly rivals: readonly string[];
}

export const badArgument = (call: string, wanted: string, value: unknown): LightconeError =>
  new LightconeError('LC_USAGE', `${call} takes ${wanted}, not ${inspect(value, { depth: 1, breakLength: Infinity }).slice(0, 80)}`, {
    call,
  });

const isName = (value: unknown): value is string | number => (typeof value === 'string' && value !== '') || Number.isFinite(value);
const isList = (value: unknown): value is Iterable<unknown> =>
  typeof value === 'object' && value !== null && Symbol.iterator in value && !(value instanceof Map);

export function nameOf(call: string, value: unknown): string {
  if (!isName(value)) throw badArgument(call, 'a name', value);
  return String(value);
}

/** A node may be named by its connection string, whose password must not reach alerts or metrics. */
export const shownNode = (name: string): string => (/[@=]/.test(name) ? hiddenAddress(name) : name);

export function checkedClusterSize(size: unknown): number {
  if (typeof size !== 'number' || !Number.isSafeInteger(size) || size < 1) throw badArgument('clusterSize', 'a whole number from 1', size);
  return size;
}

function claimOf(leader: unknown): { readonly node: string; readonly epoch: string | null } {
  if (isName(leader)) return { node: shownNode(String(leader)), epoch: null };
  const { node, epoch = null } = (leader ?? {}) as { readonly node?: unknown; readonly epoch?: unknown };
  if (!isName(node) || !(epoch === null || isName(epoch) || typeof epoch === 'bigint'))
    throw badArgument('detectSplitBrain', 'leaders as names or as { node, epoch }', leader);
  return { node: shownNode(String(node)), epoch: epoch === null ? null : String(epoch) };
}

/** Throws LC_USAGE. */
export function judgeLeaders(activeLeaders: Iterable<ActiveLeader>): Leadership {
  if (!isList(activeLeaders)) throw badArgument('detectSplitBrain', 'a list of the nodes that lead', activeLeaders);
  const claims = [...activeLeaders].map(claimOf);
  const claimants = [...new Set(claims.map(({ node }) => node))].sort();
  if (claims.some(({ epoch }) => epoch === null)) return { claimants, rivals: claimants.length > 1 ? claimants : [] };
  const byEpoch = new Map<string | null, Set<string>>();
  for (const { node, epoch } of claims) byEpoch.set(epoch, (byEpoch.get(epoch) ?? new Set<string>()).add(node));
  const rivals = [...byEpoch.values()].flatMap((nodes) => (nodes.size > 1 ? [...nodes] : []));
  return { claimants, rivals: [...new Set(rivals)].sort() };
}

export const splitBrainSentence = (rivals: readonly string[]): string =>
  `Split-brain detected: ${rivals.length} leaders elected (${rivals.join(', ')}).`;

/** `responsive` is a number of nodes, or their names. Throws LC_USAGE. */
export function judgeQuorum(responsive: number | Iterable<string | number>, clusterSize: number): QuorumHealth {
  const count = isList(responsive) ? new Set([...responsive].map((node) => nameOf('checkQuorumHealth', node))).size : responsive;
  if (!Number.isSafeInteger(count) || count < 0 || count > clusterSize)
    throw badArgument('checkQuorumHealth', `0 to ${clusterSize} nodes (the cluster size), as a number or as names`, count);
  const requiredQuorum = Math.floor(clusterSize / 2) + 1;
  const quorumHealthy = count >= requiredQuorum;
  return { quorumHealthy, responsiveNodes: count, requiredQuorum, canAcceptWrites: quorumHealthy };
}
