/**
 * The rules of the election exercise. They look only at each node's `term` and `leader`, and at who has heard of whom. They cannot
 * tell a vote from another message, so `majority` fails only if the votes cannot have arrived. The stages provoke two leaders for
 * the other mistakes in counting.
 */
import { fail, type NodeId } from '../../base/core/index.ts';
import { type AnyNode, Invariants, type WatchedWorld } from '../../simulator/index.ts';
import { News } from './election-news.ts';
import { type ElectionSettings, STABLE_MS } from './election-stages.ts';

/** A node leads if `leader` is its own id. */
export type Status = { term: number; leader: number | null };

/** `sinceUs`: the last change of the term or the leader. A leader may renew its term, so `leaderSinceUs` can be earlier. */
type Observed = Status & { readonly sinceUs: number; readonly leaderSinceUs: number };

const MOST_MESSAGES = 30_000;

const isSettled = (sinceUs: number, atUs: number): boolean => atUs - sinceUs >= STABLE_MS * 1000;

export class ElectionRules extends Invariants {
  readonly #world: WatchedWorld;
  readonly #settings: ElectionSettings;
  readonly #news = new News();
  readonly #running = new Map<NodeId, Observed>();
  readonly #leaders = new Map<number, NodeId>();
  /** The nodes that had a settled leader, and so no election under way, when the network split. */
  readonly #settledAtSplit = new Set<NodeId>();
  #messages = 0;

  constructor(world: WatchedWorld, settings: ElectionSettings) {
    super();
    this.#world = world;
    this.#settings = settings;
  }

  override sent(from: NodeId, _to: NodeId, message: unknown): void {
    if (++this.#messages > MOST_MESSAGES)
      fail('message-storm', `the nodes have sent ${MOST_MESSAGES} messages, as happens if each answer gets an answer`);
    this.#news.sent(from, message, this.#world.now);
  }

  override received(id: NodeId, from: NodeId, message: unknown): void {
    this.#news.received(id, from, message);
  }

  override restarted(id: NodeId): void {
    this.#running.delete(id);
  }

  override stepped(id: NodeId, node: AnyNode): void {
    const { status, peers } = node as unknown as { status: Status; peers: readonly NodeId[] };
    const { term, leader } = status;
    const { now } = this.#world;
    const before = this.#running.get(id);
    if (before?.term === term && before.leader === leader) return;
    this.#running.set(id, { term, leader, sinceUs: now, leaderSinceUs: before?.leader === leader ? before.leaderSinceUs : now });
    const splitUs = this.#settings.splitMs * 1000;
    if (before !== undefined && before.leader !== null && now >= splitUs && isSettled(before.sinceUs, splitUs))
      this.#settledAtSplit.add(id);
    // A leader may have been renewing its term when the network split.
    const mayRenew = before?.leader === id && !isSettled(splitUs, now);
    if (leader === id) this.#checkLeader(id, term, peers.length, this.#settledAtSplit.has(id) && !mayRenew);
  }

  #checkLeader(id: NodeId, term: number, nodes: number, isAfterSplit: boolean): void {
    const earlier = this.#leaders.get(term);
    if (earlier === id) return;
    if (earlier !== undefined) fail('election-safety', `n${earlier} and n${id} both lead term ${term}`);
    this.#leaders.set(term, id);
    const heard = this.#news.countHeard(id, isAfterSplit ? this.#settings.splitMs * 1000 : 0);
    const when = isAfterSplit ? ' since the network split' : '';
    if (2 * heard <= nodes)
      fail('majority', `n${id} leads term ${term}, but has heard from only ${heard} of ${nodes} nodes${when}, itself included`);
  }

  override finished(): void {
    const { agreeing } = this.#settings;
    if (agreeing === 0) return;
    const { now } = this.#world;
    // The nodes that were down start again when the run ends.
    const all = [...this.#running].filter(([, { leaderSinceUs }]) => leaderSinceUs < now).sort(([a], [b]) => a - b);
    const settled = all.filter(([, { leaderSinceUs }]) => isSettled(leaderSinceUs, now));
    // A node that is in a later term of another leader names a deposed one.
    const following = (id: NodeId, ownTerm: number): number =>
      settled.filter(([, { leader, term }]) => leader === id && (term <= ownTerm || (this.#leaders.get(term) ?? id) === id)).length;
    if (settled.some(([id, { leader, term }]) => leader === id && following(id, term) >= agreeing)) return;
    const views = all.map(([id, each]) => {
      const since = each.leader === null || isSettled(each.leaderSinceUs, now) ? '' : ' (changed too recently)';
      return `n${id} names ${each.leader === null ? 'nobody' : `n${each.leader}`} in term ${each.term}${since}`;
    });
    fail(
      'stable-leader',
      `at least ${agreeing} nodes should name the same running leader for the last ${STABLE_MS} ms, but ${views.join(', ')}`,
    );
  }
}
