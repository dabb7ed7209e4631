/**
 * Prepares the beliefs for the report: the role, leader and epoch of each node for each subject, over time. Positions
 * and digests change with every write, so only the checkers use them.
 */
import { beliefSource, getOrCreate, type Value } from '../../base/core/index.ts';
import { type BeliefRecord, epochInWords, type Header } from '../trace/index.ts';
import type { BeliefSegment, ReportBeliefs, ReportFault } from './html-payload.ts';

/** The maximum number of changes, for all nodes together. Further changes are left out. */
export const MOST_SEGMENTS = 20_000;

const told = new Set(['role', 'leader', 'epoch']);

interface Held {
  readonly node: string;
  readonly subject: string;
  readonly segments: BeliefSegment[];
  role: string;
  leader: string;
  epoch: number | null;
}

/** A node does not run during these faults. */
const downs = new Set(['kill', 'disk-loss', 'torn-write', 'restart', 'version']);

/** Ends the belief of a node when the node is killed. After its restart, the node reports its beliefs again. */
function withDowntime(segments: readonly BeliefSegment[], node: string, faults: readonly ReportFault[]): BeliefSegment[] {
  const times = faults.filter((fault) => downs.has(fault.fault) && fault.nodes.includes(node));
  const down = times.map(({ from }): BeliefSegment => [from, 'down', '', null]);
  const alive = segments.filter(([x]) => !times.some(({ from, to }) => x >= from && x < (to ?? Number.POSITIVE_INFINITY)));
  return [...alive, ...down].sort((a, b) => a[0] - b[0]);
}

const text = (value: Value): string => (value === null ? '' : typeof value === 'string' ? value : JSON.stringify(value));

function update(held: Held, kind: string, record: BeliefRecord): void {
  if (kind === 'role') held.role = text(record.value);
  if (kind === 'leader') held.leader = text(record.value);
  const epoch = kind === 'epoch' ? record.value : record.epoch;
  if (typeof epoch === 'number') held.epoch = epoch;
}

/** A node may report its role and epoch as beliefs about itself. They are compared with those of its group. */
function groupOf(beliefs: readonly BeliefRecord[]): string {
  const shared = new Set(
    beliefs.filter(({ node, subject, kind }) => subject !== node && told.has(beliefSource(kind).kind)).map(({ subject }) => subject),
  );
  return (shared.size === 1 ? [...shared][0] : undefined) ?? 'group';
}

/** `place` gives the position of a record on the time axis. The result follows the order of `nodes`. */
export function reportBeliefs(
  beliefs: readonly BeliefRecord[],
  nodes: readonly string[],
  faults: readonly ReportFault[],
  place: (record: BeliefRecord) => number,
  header: Pick<Header, 'epochs'> = {},
): { readonly beliefs: readonly ReportBeliefs[]; readonly leftOut: number } {
  const all = new Map<string, Held>();
  const group = groupOf(beliefs);
  let kept = 0;
  let leftOut = 0;
  for (const record of beliefs) {
    const { module, kind } = beliefSource(record.kind);
    if (!told.has(kind)) continue;
    const about = record.subject === record.node ? group : record.subject;
    const subject = module === '' ? about : `${about}/${module}`;
    const name = JSON.stringify([record.node, subject]);
    const held = getOrCreate(all, name, () => ({ node: record.node, subject, segments: [], role: '', leader: '', epoch: null }));
    update(held, kind, record);
    const last = held.segments.at(-1);
    if (last !== undefined && last[1] === held.role && last[2] === held.leader && last[3] === held.epoch) continue;
    const x = place(record);
    // What changes at one moment is one change.
    if (last !== undefined && last[0] === x) held.segments.pop();
    else if (++kept > MOST_SEGMENTS) {
      leftOut++;
      continue;
    }
    const segment = [x, held.role, held.leader, held.epoch] as const;
    held.segments.push(held.epoch === null ? segment : [...segment, epochInWords(header, held.epoch)]);
  }
  const rank = (node: string): number => (nodes.includes(node) ? nodes.indexOf(node) : nodes.length);
  const rows = [...all.values()].map(({ node, subject, segments }) => ({ node, subject, segments: withDowntime(segments, node, faults) }));
  rows.sort((a, b) => (a.subject < b.subject ? -1 : a.subject > b.subject ? 1 : rank(a.node) - rank(b.node)));
  return { beliefs: rows, leftOut };
}
