/** Compares the history of a server with that of its primary. Positions are compared only within one history. */
import { type Answer, isComparable, type LogHistory, type SetHistory } from '../polling/view.ts';

/** The last position that two histories share. */
export interface Fork {
  /** The branch on which it lies. Null: that is unknown, and the histories may have parted before `position`. */
  readonly history: string | null;
  readonly position: number;
}

export type Lineage =
  /** The primary has everything that the server has. `behind` is in the unit of positions. */
  | { readonly relation: 'same'; readonly behind: number }
  /** The server has writes that the primary lacks. `errant`: those transactions, if histories are sets. */
  | { readonly relation: 'diverged'; readonly fork: Fork | null; readonly errant?: SetHistory['executed'] }
  | { readonly relation: 'unknown'; readonly reason: string };

interface Branch {
  readonly id: string;
  readonly beginsAt: number | undefined;
  /** Infinite for the current branch. */
  readonly endsAt: number;
}

type Range = readonly [first: number, last: number];

const same = (server: Answer, primary: Answer): Lineage => ({ relation: 'same', behind: Math.max(0, primary.position - server.position) });
const forked = (history: string | null, position: number): Lineage => ({ relation: 'diverged', fork: { history, position } });

/** A standby may have acknowledged commits that it has not replayed yet. */
const endOfLog = ({ position, received }: Answer): number => Math.max(position, received ?? 0);

/** For a server that is still on `branch`, which the primary left at `endsAt`. */
function onEarlierBranch(server: Answer, primary: Answer, branch: string, endsAt: number): Lineage {
  if (endOfLog(server) > endsAt) return forked(branch, endsAt);
  if (server.received !== null) return same(server, primary);
  return { relation: 'unknown', reason: 'it has not replayed all of its log, which may go on beyond the fork' };
}

function branchesOf({ id, forkedAt, ancestors = [] }: LogHistory): readonly Branch[] {
  const earlier = ancestors.map((ancestor, i) => ({ ...ancestor, beginsAt: ancestors[i - 1]?.endsAt }));
  return [...earlier, { id, beginsAt: forkedAt ?? ancestors.at(-1)?.endsAt, endsAt: Number.POSITIVE_INFINITY }];
}

const isSameBranch = (a: Branch, b: Branch): boolean =>
  a.id === b.id && (a.beginsAt === undefined || b.beginsAt === undefined || a.beginsAt === b.beginsAt);

function onOneBranch(server: Answer, primary: Answer): Lineage {
  // Two primaries write different logs, even under one id.
  if (server.role === 'primary' && server.instance !== primary.instance) return { relation: 'diverged', fork: null };
  // A connected replica may be ahead only because it was asked later.
  const isAhead = endOfLog(server) > primary.position && server.follows?.state === 'down';
  return isAhead ? forked(null, primary.position) : same(server, primary);
}

function compareLogs(server: Answer, own: LogHistory, primary: Answer, other: LogHistory): Lineage {
  const [ours, theirs] = [branchesOf(own), branchesOf(other)];
  const arePrimaries = server.role === 'primary' && server.instance !== primary.instance;
  for (const mine of ours.toReversed()) {
    const shared = theirs.find((branch) => isSameBranch(mine, branch));
    if (shared === undefined) continue;
    const endsAt = Math.min(mine.endsAt, shared.endsAt);
    if (Number.isFinite(endsAt)) return mine === ours.at(-1) ? onEarlierBranch(server, primary, mine.id, endsAt) : forked(mine.id, endsAt);
    // Two servers that were promoted at the same position get the same id. What they share is the branch before it.
    if (!arePrimaries || ours.length === 1 || theirs.length === 1) return onOneBranch(server, primary);
  }
  // The start of the server's own branch is a fork only if the primary cannot descend from that branch.
  const isNoAncestor = arePrimaries || own.id === other.id || (server.epoch ?? 0) > (primary.epoch ?? Number.POSITIVE_INFINITY);
  const begins = (isNoAncestor ? [ours, theirs] : [theirs]).flatMap((branches) => branches.at(-1)?.beginsAt ?? []);
  const first = Math.min(...begins);
  if (endOfLog(server) > first) return forked(null, first);
  return { relation: 'unknown', reason: `it is not known whether history ${other.id} continues history ${own.id}` };
}

/** The parts of `ranges` that are not in `others`. */
function without(ranges: readonly Range[], others: readonly Range[]): readonly Range[] {
  return ranges.flatMap(([first, last]) => {
    const left: Range[] = [];
    let next = first;
    for (const [from, to] of others) {
      if (to < next || from > last) continue;
      if (from > next) left.push([next, from - 1]);
      next = to + 1;
    }
    return next <= last ? [...left, [next, last] as const] : left;
  });
}

function difference(a: SetHistory, b: SetHistory): readonly (readonly [source: string, ranges: readonly Range[]])[] {
  return Object.entries(a.executed)
    .map(([source, ranges]) => [source, without(ranges, b.executed[source] ?? [])] as const)
    .filter(([, ranges]) => ranges.length > 0);
}

function compareSets(server: Answer, own: SetHistory, other: SetHistory): Lineage {
  // A connected replica may have more of the primary's own transactions only because it was asked later.
  const isConnected = server.role === 'standby' && server.follows?.state !== 'down';
  const errant = difference(own, other).filter(([source]) => !isConnected || source !== other.source);
  if (errant.length > 0) return { relation: 'diverged', fork: null, errant: Object.fromEntries(errant) };
  const missing = difference(other, own).flatMap(([, ranges]) => ranges);
  return { relation: 'same', behind: missing.reduce((sum, [first, last]) => sum + last - first + 1, 0) };
}

/** How the history of `server`, a replica or a second primary, relates to that of `primary`. */
export function lineageOf(server: Answer, primary: Answer): Lineage {
  const [own, other] = [server.history, primary.history];
  if (server.cluster !== primary.cluster) return { relation: 'unknown', reason: 'it belongs to another cluster' };
  if (!isComparable(server) || !isComparable(primary))
    return { relation: 'unknown', reason: 'one of the two servers does not show its position or history' };
  if (own?.kind === 'log' && other?.kind === 'log') return compareLogs(server, own, primary, other);
  if (own?.kind === 'set' && other?.kind === 'set') return compareSets(server, own, other);
  if (server.role === 'primary') return { relation: 'unknown', reason: 'two leaders may write different logs' };
  if (own?.kind !== other?.kind) return { relation: 'unknown', reason: 'one of the two servers does not show its history' };
  if (own?.kind === 'consensus' || server.epoch === null || server.epoch === primary.epoch) return same(server, primary);
  return { relation: 'unknown', reason: 'it is in another epoch' };
}

/** Whether a restarted server has loaded older files. Null: it shows nothing that decides this. */
function hasLoadedLess({ stored: old }: Answer, { stored: current }: Answer): boolean | null {
  if (old === undefined || current === undefined) return null;
  // Deletions make a log longer, and a rewrite keeps the keys.
  const { permanentKeys = old.keys } = old;
  if (old.logBytes !== undefined && current.logBytes !== undefined)
    return current.logBytes < old.logBytes && current.keys < (current.logBytes === 0 ? old.keys : permanentKeys);
  if (current.loadedKeys !== undefined && current.loadedKeys < (old.lastingKeys ?? 0)) return true;
  // It may be empty only because its keys expired while it was down.
  return (current.expiredKeys ?? 0) > 0 && current.keys >= permanentKeys ? false : null;
}

/**
 * Whether a member of a consensus group lacks what the earlier leader `before` had. That may pass: it may still be applying its log.
 * Entries that were not committed may be rolled back in a newer epoch.
 */
export function trails(before: Answer, now: Answer): boolean {
  if (before.history?.kind !== 'consensus' || now.history?.kind !== 'consensus') return false;
  const isBehind = now.position < before.position;
  if (before.cluster !== now.cluster || now.epoch === null || before.epoch === null || now.epoch === before.epoch) return isBehind;
  return now.epoch < before.epoch || (isBehind && now.history.isCommitted === true);
}

/**
 * Whether the primary `now` has gone back behind the earlier primary `before`: it is empty, or was restored from an older copy.
 * A promotion is no such case, even if it cuts off the end of the log. Only a canary can tell whether that end was acknowledged.
 * `former` is the present view of the earlier primary, if that answers.
 */
export function hasGoneBack(before: Answer, now: Answer, former: Answer | undefined): boolean {
  const [old, current] = [before.history, now.history];
  const isBehind = now.position < before.position;
  if (old?.kind === 'log' && current?.kind === 'log' && before.cluster === now.cluster) {
    if (old.id === current.id) return isBehind && before.instance !== now.instance;
    const continued = current.ancestors?.find(({ id }) => id === old.id);
    const hasRestarted = before.node === now.node && before.instance !== now.instance;
    // A recovery to an earlier point begins a new branch, as a promotion does.
    if (hasRestarted && isBehind && now.stored === undefined && (now.committed ?? Number.POSITIVE_INFINITY) < (before.committed ?? 0))
      return true;
    if (continued !== undefined) {
      const lacksWrite = before.hasUnsavedWrites === true || continued.endsAt <= (before.stored?.wroteAfter ?? -1);
      return hasRestarted && lacksWrite && continued.endsAt < before.position;
    }
    const loadedLess = hasRestarted ? hasLoadedLess(before, now) : null;
    if (loadedLess !== null) return loadedLess;
    return now.isEmpty === undefined ? isBehind && (now.epoch ?? 0) <= (before.epoch ?? 0) : now.isEmpty && before.isEmpty === false;
  }
  if (current?.kind === 'consensus' && now.isEmpty === true && before.isEmpty === false) return true;
  // An epoch has one leader, so another leader in the same epoch has another log. But a new leader of etcd may still show the old term.
  if (before.node !== now.node) {
    const isRival = before.cluster === now.cluster && before.instance !== now.instance && now.epoch === before.epoch;
    return isRival && trails(before, now) && former !== undefined && trails(before, former);
  }
  // An upgrade may give a cluster a new id, but its position goes on.
  if (before.cluster !== now.cluster) return isBehind;
  if (old?.kind === 'set' && current?.kind === 'set') return difference(old, current).length > 0;
  return current?.kind === 'consensus' && isBehind && (now.epoch ?? 0) <= (before.epoch ?? 0);
}
