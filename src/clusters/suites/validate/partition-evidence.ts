/** What the operations of a trace show about a partition: which sides accepted writes, and whether it separated them at all. */
import { type History, INFO, OK, type TraceView } from '../../../verdicts/trace/index.ts';

type Groups = readonly (readonly string[])[];

export interface Window {
  readonly fromMs: number;
  readonly untilMs: number;
}

/** An acknowledged operation. `value` is the value that was written or read, as an index into the history's values. */
interface Acknowledged {
  readonly read: boolean;
  readonly node: string;
  readonly side: number;
  readonly key: number;
  readonly value: number;
}

export const isRead = (history: History, row: number): boolean =>
  ['read', 'get'].includes(history.functions[history.f[row] as number] ?? '');

/** The time in which the first partition of the trace was in force; null if there was none. */
export function partitionWindow({ faults }: TraceView): Window | null {
  const [start, end] = ['start', 'end'].map((wanted) => faults.find(({ fault, phase }) => fault === 'partition' && phase === wanted));
  if (start === undefined) return null;
  return { fromMs: (start.timeNs ?? 0) / 1e6, untilMs: (end?.timeNs ?? Number.POSITIVE_INFINITY) / 1e6 };
}

/** Counts the answers of `nodes` to writes requested within the window. */
export function answers({ history }: TraceView, nodes: readonly string[], { fromMs, untilMs }: Window) {
  const count = { ok: 0, fail: 0, info: 0 };
  for (let row = 0; row < history.count; row++) {
    const node = history.nodes[history.node[row] as number];
    const atMs = (history.invokeNs[row] as number) / 1e6;
    if (node === undefined || !nodes.includes(node) || atMs < fromMs || atMs >= untilMs || isRead(history, row)) continue;
    const answeredMs = (history.completeNs[row] as number) / 1e6;
    if (history.status[row] === OK && answeredMs < untilMs) count.ok++;
    else if (history.status[row] === INFO || answeredMs >= untilMs) count.info++;
    else count.fail++;
  }
  return count;
}

/** The operations that began and were acknowledged within the window. */
function acknowledgedIn({ history }: TraceView, groups: Groups, { fromMs, untilMs }: Window): Acknowledged[] {
  const found: Acknowledged[] = [];
  for (let row = 0; row < history.count; row++) {
    const node = history.nodes[history.node[row] as number];
    if (node === undefined || history.status[row] !== OK) continue;
    if ((history.invokeNs[row] as number) < fromMs * 1e6 || (history.completeNs[row] as number) >= untilMs * 1e6) continue;
    const read = isRead(history, row);
    const side = groups.findIndex((group) => group.includes(node));
    found.push({ read, node, side, key: history.key[row] as number, value: (read ? history.result : history.argument)[row] as number });
  }
  return found;
}

/** The largest number of sides that acknowledged writes to one key. Sides that serve different keys do not conflict. */
export function writingSides(trace: TraceView, groups: Groups, window: Window): number {
  const sides = new Map<number, Set<number>>();
  for (const { read, key, side } of acknowledgedIn(trace, groups, window))
    if (!read) sides.set(key, (sides.get(key) ?? new Set()).add(side));
  return [...sides.values()].reduce((most, { size }) => Math.max(most, size), 0);
}

/** Pairs of a read and the write of another side whose value it returned. */
function crossings(operations: readonly Acknowledged[]): (readonly [read: Acknowledged, write: Acknowledged])[] {
  const writes = new Map(operations.filter(({ read }) => !read).map((write) => [write.value, write]));
  return operations.flatMap((one) => {
    const write = one.read ? writes.get(one.value) : undefined;
    return write === undefined || write.side === one.side ? [] : [[one, write] as const];
  });
}

/** Describes a value that crossed the partition, or returns null if none did. */
export function leak(trace: TraceView, groups: Groups, window: Window): string | null {
  const [first] = crossings(acknowledgedIn(trace, groups, window));
  if (first === undefined) return null;
  const seen = `${first[0].node} returned a value that was written through ${first[1].node} while they were separated`;
  return `the partition had no effect: ${seen} (is the network cut, and does each request stay at its node?)`;
}

/**
 * True if some node behaved differently than before the partition: it stopped serving, or seeing the other sides. The
 * latter counts only if the partition lasted much longer than `lagMs`, the time that replication took before it.
 */
export function changedBehaviour(trace: TraceView, groups: Groups, startMs: number, window: Window, lagMs: number): boolean {
  const outlastsLag = window.untilMs - window.fromMs > 2 * lagMs;
  const abilities = (operations: readonly Acknowledged[]): Set<string> =>
    new Set([
      ...operations.map(({ read, node }) => `${read ? 'reads' : 'writes'} ${node}`),
      ...(outlastsLag ? crossings(operations) : []).map(([{ node }]) => `sees ${node}`),
    ]);
  const before = abilities(acknowledgedIn(trace, groups, { fromMs: 0, untilMs: startMs }));
  const during = abilities(acknowledgedIn(trace, groups, window));
  return [...before].some((ability) => !during.has(ability));
}
