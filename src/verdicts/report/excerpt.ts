/**
 * The part of a run that explains its verdict, as a recording of bounded size: the offending operations, and the messages, states
 * and other operations around them. The HTML report draws it, and the lab steps through it.
 */
import { TRACE_VERSION, type TraceRecord, type TraceView } from '../trace/index.ts';
import { type Contradiction, mainContradiction, offendingRows, secondLeader } from './contradiction.ts';
import { lanesFor, operationWords } from './excerpt-operations.ts';
import type { Explanation } from './explanation.ts';
import { RecordWindow, type TimedRecord } from './record-window.ts';
import type { RecordedMessage, Recording } from './recording.ts';
import { RecordingBuilder } from './recording-builder.ts';
import type { CheckOutcome } from './report.ts';
import { placement, spanOf, withTimesOfRecords } from './time-axis.ts';

export interface CheckedRun {
  readonly view: TraceView;
  readonly checks: readonly CheckOutcome[];
  /** For a simulated run: writes its trace with the messages and states that `view` lacks. */
  readonly detailedTrace?: (write: (record: TraceRecord) => void) => void;
  /** For the failure of a simulated service. */
  readonly explanation?: Explanation;
}

export interface ExcerptLimits {
  /** Records of messages, states and faults. */
  readonly records: number;
  readonly operations: number;
  /** Leaves out all other operations if those during the contradiction do not fit. A still picture of some would mislead. */
  readonly allOrNone?: boolean;
}

export interface Excerpt {
  /** It has a violation only if the moment of the contradiction is known. */
  readonly recording: Recording;
  readonly contradiction: Pick<Contradiction, 'check' | 'message'> | null;
  /** The operations of the contradiction and of other violations, by their index in the recording. */
  readonly marked: readonly number[];
  /** The times between which the contradiction happens, or the whole run. */
  readonly range: readonly [fromUs: number, toUs: number];
  /** The times between which no message or state is left out. */
  readonly complete: readonly [fromUs: number, toUs: number];
  /** The length of the whole run. */
  readonly runUs: number;
  readonly operationsLeftOut: number;
  readonly lanesAreProcesses: boolean;
  /** False: the trace has no times, and each record is drawn as one millisecond. */
  readonly timed: boolean;
  /** `range` is then its range, unless the contradiction names operations. */
  readonly explanation?: Explanation;
}

const UNTIMED_US = 1000;
const MOST_MARKED = 24;
const MOST_TEXT = 300;
/** A contradiction without operations is shown with this many deliveries before it. */
const LEADING_DELIVERIES = 40;
const drawnBeliefs: ReadonlySet<string> = new Set(['role', 'leader', 'epoch', 'decision', 'x-state', 'x-timer']);

const scaleOf = ({ timed }: TraceView): number => (timed ? 1 : UNTIMED_US);

function timesOf(view: TraceView, row: number): { readonly startUs: number; readonly endUs: number | null } {
  const [start, end] = spanOf(view, row);
  return { startUs: start * scaleOf(view), endUs: end === null ? null : end * scaleOf(view) };
}

/** From the first invocation of the rows to their last end. */
function hullOf(view: TraceView, rows: Iterable<number>): readonly [number, number] {
  let [fromUs, toUs] = [Number.POSITIVE_INFINITY, 0];
  for (const row of rows) {
    const { startUs, endUs } = timesOf(view, row);
    [fromUs, toUs] = [Math.min(fromUs, startUs), Math.max(toUs, endUs ?? startUs)];
  }
  return [Math.min(fromUs, toUs), toUs];
}

/** The records up to `untilUs`, and the time of the first invariant that the simulator saw broken. */
function gather({ view, detailedTrace }: CheckedRun, most: number, untilUs: number) {
  const window = new RecordWindow(most, untilUs);
  const place = placement(view);
  const found = { header: view.header, brokenUs: null as number | null, lastUs: 0, hasMessages: false };
  /** The server that each scripted operation asked, by its process and start. A history knows only servers that answered. */
  const asked = new Map<string, string>();
  const take = (record: TraceRecord): void => {
    if (record.type === 'header') found.header = record;
    if (record.type === 'op' && record.phase === 'invoke' && 'x-via' in record)
      asked.set(`${record.process} ${record.timeNs}`, String(record['x-via']));
    if (record.type === 'header' || record.type === 'op') return;
    const atUs = place(record) * scaleOf(view);
    found.lastUs = Math.max(found.lastUs, atUs);
    found.hasMessages ||= record.type === 'msg';
    if ('x-violation' in record) found.brokenUs ??= atUs;
    if (
      (record.type === 'note' && !('x-faultAt' in record)) ||
      record.type === 'event' ||
      (record.type === 'belief' && !drawnBeliefs.has(record.kind))
    )
      return;
    window.add({ ...record, timeNs: atUs * 1000 } as TimedRecord);
  };
  const seqOf = (record: TraceRecord): number => (record.type === 'header' ? -1 : record.seq);
  if (detailedTrace !== undefined) detailedTrace(take);
  else for (const record of [...view.beliefs, ...view.faults, ...view.others].sort((a, b) => seqOf(a) - seqOf(b))) take(record);
  return { ...found, asked, ...window.result() };
}

/** The cited rows, and then those that begin nearest to the end of the contradiction. */
function rowsAround(view: TraceView, cited: readonly number[], [fromUs, atUs]: Excerpt['range'], limits: ExcerptLimits): number[] {
  const { operations: most, allOrNone = false } = limits;
  const { count } = view.history;
  let next = 0;
  while (next < count && timesOf(view, next).startUs <= atUs) next++;
  const first = Math.max(0, Math.min(count - most, next - Math.ceil(most * 0.8)));
  if (allOrNone && first > 0 && timesOf(view, first - 1).startUs >= fromUs) return [...cited];
  return [...new Set([...cited, ...Array.from({ length: Math.min(most, count) }, (_, i) => first + i)])];
}

/** When the contradiction happens, if the history or the beliefs tell it. */
function momentOf(view: TraceView, contradiction: Contradiction | null, cited: readonly number[]): readonly [number, number] | null {
  if (cited.length > 0) return hullOf(view, cited);
  const claim = /lead|split|election/.test(`${contradiction?.check} ${contradiction?.message}`) && view.beliefs[secondLeader(view)];
  if (!claim) return null;
  const atUs = placement(view)(claim) * scaleOf(view);
  return [atUs, atUs];
}

function rangeOf({ messages, deliveries, endUs }: Recording, moment: readonly [number, number] | null): readonly [number, number] {
  if (moment === null) return [0, Math.max(1000, endUs * 1.02)];
  const [firstUs, lastUs] = moment;
  const before = deliveries.map((index) => messages[index] as RecordedMessage).filter(({ sentUs }) => sentUs <= lastUs);
  const fromUs = firstUs < lastUs ? firstUs : ((before.at(-LEADING_DELIVERIES) ?? before[0])?.sentUs ?? 0);
  const spanUs = Math.max(100, lastUs - fromUs);
  return [Math.max(0, fromUs - spanUs * 0.12), lastUs + spanUs * 0.16];
}

const shortText = (message: RecordedMessage): RecordedMessage => ({
  ...message,
  text: message.text.length > MOST_TEXT ? `${message.text.slice(0, MOST_TEXT)}…` : message.text,
  // A service's messages without text only keep a connection going.
  ...(message.text === '' ? { routine: true } : {}),
});

export function excerptOf(run: CheckedRun, limits: ExcerptLimits): Excerpt {
  const view = withTimesOfRecords(run.view);
  const { history } = view;
  const contradiction = mainContradiction(run.checks);
  const cited = (contradiction?.operations ?? []).filter((row) => row >= 0 && row < history.count).slice(-MOST_MARKED);
  const known = momentOf(view, contradiction, cited);
  const { explanation } = run;
  // A service's `check` fails long after the requests that broke it.
  const focus = known ?? explanation?.range ?? null;
  const untilUs = focus === null ? Number.POSITIVE_INFINITY : focus[1] + (focus[1] - focus[0]) * 0.16;
  const { header, records, asked, brokenUs, lastUs, hasMessages, fromUs, toUs } = gather({ ...run, view }, limits.records, untilUs);
  const moment = known ?? (contradiction === null || brokenUs === null ? null : ([brokenUs, brokenUs] as const));
  const endUs = Math.max(1, lastUs, hullOf(view, history.process.subarray(0, history.count).keys())[1]);
  const important = rowsAround(view, cited, focus ?? moment ?? [0, endUs], limits);
  const lanes = lanesFor(view, important, hasMessages);
  const rows = important.filter((row) => !lanes.areProcesses || lanes.of(row) > 0 || cited.includes(row)).sort((a, b) => a - b);
  const builder = new RecordingBuilder();
  // A simulated scenario has the names n1, n2 ... in its detailed trace, and its own in the view.
  const nodes = run.detailedTrace === undefined ? lanes.names : (header.nodes ?? []);
  builder.add({ ...header, trace: TRACE_VERSION, nodes });
  if (!lanes.areProcesses) for (const record of records) builder.add(record);
  const built = builder.build(Math.min(endUs, toUs ?? endUs));
  const offending = offendingRows(run.checks);
  const indexes = (isWanted: (row: number) => boolean): number[] => rows.flatMap((row, i) => (isWanted(row) ? [i] : []));
  const operations = indexes((row) => cited.includes(row));
  const recording: Recording = {
    ...built,
    nodes: built.nodes.map((node, i) => (i < built.servers ? { ...node, name: lanes.names[i] ?? node.name } : node)),
    messages: built.messages.map(shortText),
    operations: rows.map((row) => {
      const node = lanes.of(row) || nodes.indexOf(asked.get(`${history.process[row]} ${history.invokeNs[row]}`) ?? '') + 1;
      return { node: node > built.servers ? 0 : node, ...timesOf(view, row), ...operationWords(history, row) };
    }),
    violations:
      contradiction === null || moment === null
        ? []
        : [{ invariant: contradiction.check, message: contradiction.message, atUs: moment[1], operations }],
  };
  return {
    recording,
    contradiction: contradiction && { check: contradiction.check, message: contradiction.message },
    marked: indexes((row) => offending.has(row)),
    range: rangeOf(recording, focus ?? moment),
    complete: [fromUs ?? 0, recording.endUs],
    runUs: endUs,
    operationsLeftOut: history.count - rows.length,
    lanesAreProcesses: lanes.areProcesses,
    timed: view.timed,
    ...(explanation && { explanation }),
  };
}
