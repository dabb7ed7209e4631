/**
 * What was observed of one cluster, as a trace that the checkers read: who took itself for the leader, in which epoch, and
 * what the canaries wrote and read at leaders. Followers may be late by design, so reads there prove nothing.
 */
import type { BeliefRecord, NoteRecord, OperationRecord, TraceRecord } from '../../../verdicts/trace/index.ts';
import type { CanaryOperation, Observation } from '../polling/observation.ts';
import { hasAnswered } from '../polling/view.ts';
import type { Gap } from './read-recording.ts';

type Unordered<R extends { readonly seq: number }> = Omit<R, 'seq' | 'timeNs'>;
type Event = { readonly atMs: number } & { readonly record: Unordered<BeliefRecord> | Unordered<NoteRecord> | Unordered<OperationRecord> };

const NS_PER_MS = 1e6;

function beliefs(observations: readonly Observation[]): readonly Event[] {
  const said = new Map<string, string>();
  return observations.flatMap(({ atMs, views }) =>
    views.flatMap((view): readonly Event[] => {
      // A server that is silent may go on believing what it did.
      if (!hasAnswered(view)) return [];
      const { node, role, heldBack, epoch } = view;
      const value = role === 'primary' && heldBack === null ? 'leader' : 'follower';
      if (said.get(node) === `${value} ${epoch}`) return [];
      said.set(node, `${value} ${epoch}`);
      const record = { type: 'belief', node, subject: 'group', kind: 'role', value, ...(epoch === null ? {} : { epoch }) } as const;
      return [{ atMs, record }];
    }),
  );
}

/** Each time something is wrong, what is said about it; and what nobody saw. */
function notes(observations: readonly Observation[], gaps: readonly Gap[]): readonly Event[] {
  const note = (atMs: number, text: string): Event => ({ atMs, record: { type: 'note', text } });
  let before = '';
  const told = observations.flatMap(({ atMs, finding, troubles }) => {
    const text = [finding.sentence, ...troubles.map(({ kind, sentence }) => `${kind}: ${sentence}`)].join(' ');
    if (text === before) return [];
    before = text;
    return [note(atMs, text)];
  });
  return [
    ...told,
    // The trace begins with the first look, however much earlier the extract begins.
    ...gaps.map(({ fromMs, toMs, why }) =>
      note(Math.max(fromMs, observations[0]?.atMs ?? fromMs), `Nothing was observed for ${Math.round((toMs - fromMs) / 1000)} s: ${why}.`),
    ),
  ];
}

/** The canaries' writes, and their reads at servers that led. */
function atLeaders(observations: readonly Observation[]): readonly CanaryOperation[] {
  const all = observations.flatMap(({ views, operations = [] }) => {
    const leading = new Set(views.filter(hasAnswered).flatMap(({ node, role }) => (role === 'primary' ? [node] : [])));
    return operations.filter(({ node, f, value }) => (f === 'write' ? value !== null : leading.has(node)));
  });
  // What was there before the first acknowledged write is not known.
  const first = all.find(({ f, outcome }) => f === 'write' && outcome === 'ok');
  const fromMs = first?.answeredMs ?? Number.POSITIVE_INFINITY;
  // A watch that ends, or has a full disk, leaves writes unrecorded. Their values are their times. A read of one proves nothing.
  const written = new Set(all.flatMap(({ f, value }) => (f === 'write' ? [value] : [])));
  const isUnrecorded = ({ value, answeredMs }: CanaryOperation): boolean =>
    value !== null && !written.has(value) && value >= fromMs && value <= answeredMs;
  return all
    .filter((operation) => !isUnrecorded(operation))
    .filter(
      (operation) => operation === first || operation.calledMs >= fromMs || (operation.f === 'write' && operation.outcome === 'info'),
    );
}

/** A process has one operation at a time, and none after one whose outcome is not known. */
function operations(observations: readonly Observation[]): readonly Event[] {
  const free: number[] = [];
  return [...atLeaders(observations)]
    .sort((a, b) => a.calledMs - b.calledMs)
    .flatMap(({ node, f, value, outcome, calledMs, answeredMs, code }): readonly Event[] => {
      const idle = free.findIndex((sinceMs) => sinceMs < calledMs);
      const process = idle < 0 ? free.length : idle;
      free[process] = outcome === 'info' ? Number.POSITIVE_INFINITY : answeredMs;
      const same = { type: 'op', process, f, key: 'canary', node } as const;
      const result = f === 'read' && outcome === 'ok' ? { value } : {};
      return [
        { atMs: calledMs, record: { ...same, phase: 'invoke', ...(f === 'write' ? { value } : {}) } },
        { atMs: answeredMs, record: { ...same, phase: outcome, ...result, ...(code === undefined || outcome === 'ok' ? {} : { code }) } },
      ];
    });
}

/** The records of a trace, the header first. `observations`: of one cluster, in the order of time. */
export function incidentTrace(observations: readonly Observation[], gaps: readonly Gap[]): readonly TraceRecord[] {
  const events = [...beliefs(observations), ...notes(observations, gaps), ...operations(observations)];
  const startMs = events.reduce((first, { atMs }) => Math.min(first, atMs), Number.POSITIVE_INFINITY);
  const nodes = [...new Set(observations.flatMap(({ views }) => views.map(({ node }) => node)))];
  const ordered = [...events].sort((a, b) => a.atMs - b.atMs);
  return [
    { type: 'header', trace: 1, source: 'lightcone watch', model: 'register', nodes },
    ...ordered.map(({ atMs, record }, i) => ({ ...record, seq: i + 1, timeNs: Math.round((atMs - startMs) * NS_PER_MS) }) as TraceRecord),
  ];
}
