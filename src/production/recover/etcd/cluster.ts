/** An etcd cluster: its assessment, and the order of its steps. */
import {
  etcdMembersAt,
  etcdWords,
  FENCED,
  isAnswering,
  type ReplicationGraph,
  replicationGraph,
  type WatchedSystem,
  watchedSystem,
} from '../../watch/index.ts';
import { raftGroup } from '../audited-plans.ts';
import type { ClusterOptions } from '../clusters.ts';
import { hasStopped } from '../on-host.ts';
import { losersOf, type RecoveryPlan, serversIn, winnerOf } from '../plan.ts';
import { bestBy, movedBy, refusal, type Side, type SideData, withData } from '../situation.ts';
import {
  type Assessment,
  ignoringServer,
  type Prevention,
  type RecoverableCluster,
  ServerError,
  type Step,
  type StepContext,
} from '../step.ts';
import { adviseClientsStep, cancelWatchesStep, clientAdvice, revokeLeasesStep } from './clients.ts';
import { fenceStep, unfence } from './fence.ts';
import { checkForcedStep, recallForceWarnings } from './forced.ts';
import { forkOf } from './hashes.ts';
import { lockAt } from './lock.ts';
import { LONG_MS, Member } from './member.ts';
import { checkRights, findObstacles, statusOfSide } from './obstacles.ts';
import { entryOf, identifyStep, promoteStep, type Replacement, rejoinStep, removeStep, stopStep } from './replace.ts';
import { saveStep } from './save.ts';
import { etcdSides, sharesLog } from './sides.ts';

const etcd = watchedSystem(['http:']);
const losingNodes = (plan: RecoveryPlan): readonly string[] => losersOf(plan).flatMap(({ node, followers }) => [node, ...followers]);

/** etcd keeps no time of a write. A serializable read needs no leader, and works behind the fence. */
async function readData(member: Member): Promise<SideData> {
  const all = await member.call('kv/range', { key: 'AA==', range_end: 'AA==', count_only: true, serializable: true }).catch(ignoringServer);
  return { amount: all === null ? null : Number(all.count ?? 0), unit: 'keys', latestWrite: null };
}

class EtcdCluster implements RecoverableCluster {
  /** Two logs cannot be compared by their indexes, but their revisions can. */
  readonly system: WatchedSystem = { ...etcd, unit: 'revisions', words: { ...etcdWords, positionName: 'revision' } };
  readonly nodes: readonly string[];
  readonly #members: readonly Member[];
  readonly #addresses: readonly string[];
  readonly #options: ClusterOptions;
  readonly #releases: (() => Promise<void>)[] = [];

  constructor(addresses: readonly string[], options: ClusterOptions) {
    this.#members = etcdMembersAt(addresses, options.environment, undefined, options).map(
      (address) => new Member(address, options.timeoutMs),
    );
    this.nodes = this.#members.map(({ node }) => node);
    this.#addresses = addresses;
    this.#options = options;
  }

  #member(node: string): Member {
    return this.#members.find((member) => member.node === node) as Member;
  }

  /** A collector remembers member lists, which the steps change, so each look gets a new one. */
  async #graph(timeoutMs: number, compareEveryMs?: number): Promise<ReplicationGraph> {
    const { look, close } = etcd.asking(this.#addresses, { ...this.#options, compareEveryMs });
    return replicationGraph(await look(timeoutMs).finally(close));
  }

  readonly look = (): Promise<ReplicationGraph> => this.#graph(this.#options.timeoutMs);

  async #leaderOf(member: Member): Promise<Member> {
    const upstream = (await this.look()).servers.find(({ node }) => node === member.node)?.upstream?.node;
    return upstream == null ? member : this.#member(upstream);
  }

  /** Only two logs have a fork. Altered data may be of any revision. */
  async #withForks(sides: readonly Side[]): Promise<readonly Side[]> {
    const result = sides.map((side) => ({ ...side, forks: { ...side.forks } }));
    for (const [i, side] of result.entries())
      for (const other of result.slice(i + 1).filter((one) => !sharesLog(side, one))) {
        const fork = await forkOf(this.#member(side.node), this.#member(other.node));
        [side.forks[other.node], other.forks[side.node]] = [fork, fork];
      }
    return result;
  }

  async assess(graph: ReplicationGraph): Promise<Assessment> {
    for (const { node, role } of graph.servers.filter(isAnswering)) if (role === 'primary') await checkRights(this.#member(node));
    const needsHashes = graph.servers.every(isAnswering) && graph.shards[0]?.claimants.length === 1;
    const sides = await this.#withForks(etcdSides(needsHashes ? await this.#graph(LONG_MS, LONG_MS) : graph));
    const isOneLog = sides.every((side) => sharesLog(side, sides[0] as Side));
    const apart = 'keep the sides apart until the loser is stopped: a member that reaches one started with --force-new-cluster shuts down';
    const statuses = await Promise.all(sides.map((side) => statusOfSide(side, (node) => this.#member(node))));
    const found = findObstacles(statuses, this.#options.hasCopy);
    return {
      ...found,
      sides: await withData(sides, (side) => readData(this.#member(side.node))),
      evidence: [
        ...bestBy(sides, ({ followers }) => followers.length, `has the most members ${isOneLog ? 'with equal data' : 'on its side'}`),
        ...bestBy(sides, (side) => movedBy(side) ?? 0, 'has written the most revisions since the fork'),
      ],
      obstacles: [
        ...graph.access.map(({ node, problem, grant }) => `${node} ${problem}${grant === null ? '' : ` (${grant})`}`),
        ...graph.unconfigured.map(
          ({ name, address }) => `the member ${address ?? name} was not named, and may be on any side: add its address`,
        ),
      ],
      notes: [isOneLog ? 'the members follow one leader, but have different data' : apart, ...found.notes],
    };
  }

  #saveStep({ node, followers, forks }: Side, winner: Member): Step {
    return saveStep({
      side: [this.#member(node), ...followers.map((one) => this.#member(one))],
      winner,
      fork: forks[winner.node]?.position ?? null,
      hasCopy: this.#options.hasCopy,
      hasStopped: async () => (await hasStopped(this.look, node)) === true,
    });
  }

  steps(plan: RecoveryPlan): readonly Step[] {
    const [winner, losers] = [this.#member(plan.keep), losersOf(plan)];
    const isOneLog = losers.some((side) => sharesLog(side, winnerOf(plan)));
    const replacements = losers.flatMap((side) =>
      [side.node, ...side.followers].map(
        (node): Replacement => ({
          member: this.#member(node),
          isHead: node === side.node,
          sharesLog: isOneLog,
          hasCopy: this.#options.hasCopy,
          winner,
          leader: () => this.#leaderOf(winner),
          look: this.look,
        }),
      ),
    );
    const heads = losers.map(({ node }) => this.#member(node));
    const reopen: Step = {
      id: 'reopen',
      title: 'Disarm the alarm, so that the remaining members take writes again',
      undo: 'unneeded',
      run: (context) =>
        unfence(
          context,
          winner,
          replacements.map(({ member }) => entryOf(context, member).ID),
        ),
    };
    const sides = [winnerOf(plan), ...losers].map(
      ({ node, followers }) => [this.#member(node), ...followers.map((follower) => this.#member(follower))] as const,
    );
    const cancelWatches = cancelWatchesStep(
      winner,
      replacements.map(({ member }) => member),
      this.#options.hasCopy,
    );
    return [
      identifyStep(replacements, heads, sides),
      ...heads.map((head) => fenceStep(head, isOneLog)),
      ...losers.map((side) => this.#saveStep(side, winner)),
      ...(isOneLog ? [] : [cancelWatches, ...replacements.map(stopStep)]),
      ...replacements.map(removeStep),
      ...(isOneLog ? [reopen, cancelWatches] : []),
      revokeLeasesStep(winner, heads),
      ...replacements.flatMap((replacement) => [rejoinStep(replacement), promoteStep(replacement)]),
      adviseClientsStep(losingNodes(plan)),
      checkForcedStep(sides.flat()),
    ];
  }

  /** A loser's log is locked only while it is the loser's: a replaced member answers for the winner. */
  async lock(plan: RecoveryPlan): Promise<void> {
    const graph = await this.look();
    const logs = new Map(
      graph.servers.filter(isAnswering).map(({ node, role, upstream }) => [node, role === 'primary' ? node : upstream?.node]),
    );
    const rivals = losersOf(plan).filter(({ node }) => logs.get(node) != null && logs.get(node) !== logs.get(plan.keep));
    const leader = graph.servers.find(({ node }) => node === logs.get(plan.keep));
    const isOneLog = losersOf(plan).some((side) => sharesLog(side, winnerOf(plan)));
    if (!isOneLog && leader?.commit.can === 'no' && leader.commit.reason === FENCED)
      throw refusal(`${plan.keep} is fenced by a recovery that keeps another side: resume that one, or take it back with --undo`);
    const locks = [plan.keep, ...rivals.map(({ node }) => node)].map(
      async (node) => void this.#releases.push(await lockAt(this.#member(node))),
    );
    for (const [i, result] of (await Promise.allSettled(locks)).entries())
      if (result.status === 'rejected' && (i === 0 || !(result.reason instanceof ServerError))) throw result.reason;
  }

  changeSince(plan: RecoveryPlan, { servers }: ReplicationGraph): string | null {
    const winner = servers.filter(isAnswering).find(({ node }) => node === plan.keep);
    if (winner === undefined) return `${plan.keep}, which is to be kept, does not answer`;
    const { history, position } = winnerOf(plan);
    return history.startsWith(winner.view.cluster) && (winner.view.committed ?? 0) >= position
      ? null
      : `${plan.keep}, which is to be kept, has other data`;
  }

  prevention(plan: RecoveryPlan, recall: StepContext['recall']): Prevention {
    const count = serversIn(plan).length;
    const isOneLog = losersOf(plan).some((side) => sharesLog(side, winnerOf(plan)));
    const advice = isOneLog
      ? "No quorum prevents altered data. etcd's corruption checks, or `compareEveryMs` in the configuration of `watch`, find them early."
      : 'The quorums were bypassed, as --force-new-cluster does. Before using it, stop every other member and move its data away.';
    return {
      advice: [...recallForceWarnings(recall), clientAdvice(losingNodes(plan), recall), advice],
      found: raftGroup('etcd', count),
      proposed: raftGroup('etcd', Math.max(3, count | 1)),
    };
  }

  async close(): Promise<void> {
    await Promise.all(this.#releases.map((release) => release()));
  }
}

export const openEtcdCluster = (addresses: readonly string[], options: ClusterOptions): RecoverableCluster =>
  new EtcdCluster(addresses, options);
