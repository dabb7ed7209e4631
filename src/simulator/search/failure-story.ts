/**
 * Describes a failing run for people: the faults that it needs, the operations of the clients, and the last messages as
 * a diagram. The story is made from the run's trace, so it works for any protocol.
 */

import { checkFields, type OptionFields, type Value } from '../../base/core/index.ts';
import { type DiagramEvent, faultInWords, messageDiagram } from '../../verdicts/report/index.ts';
import type { Fault } from '../../verdicts/scenario/index.ts';
import {
  epochInWords,
  type FaultRecord,
  type Header,
  type MessageRecord,
  type OperationRecord,
  type TraceRecord,
} from '../../verdicts/trace/index.ts';
import type { Subject } from '../definition/subject.ts';
import type { Plan } from '../plans/plan.ts';
import type { ReplayFile } from '../plans/replay-file.ts';
import { printedBy, Recorder } from '../run/recorder.ts';
import { type JudgedRun, simulate } from '../run/simulate.ts';

export interface FailureStory {
  /** One line for each fault, in order. */
  readonly faults: readonly string[];
  /** One line for each operation, in the order of the invocations. */
  readonly operations: readonly string[];
  readonly diagram: readonly string[];
  /** The number of messages and events that the diagram leaves out. */
  readonly leftOut: number;
  readonly records: readonly TraceRecord[];
  /** What the nodes printed, one line each. */
  readonly logs?: readonly string[];
}

export interface StoryOptions {
  /** The maximum number of rows in the diagram. */
  readonly rows?: number;
  /** The width of the diagram in columns. */
  readonly width?: number;
}

const STORY_FIELDS: OptionFields<StoryOptions> = { rows: 'warn', width: 'warn' };

/** Of the messages of one kind between the same two nodes, only this many are shown: the last ones. */
const ALIKE = 2;
/** If there are more operations than this, they appear only in a separate list. */
const OPERATIONS = 6;

/** A whole story may have this many times the usual rows. */
const WHOLE_ROWS = 2;
/** A message that is sent more often than this is polling. */
const POLLING = 8;

const ms = (timeNs = 0): number => timeNs / 1e6;
const shown = (value: Value | undefined): string => (value === undefined ? '' : ` ${JSON.stringify(value)}`);

function operationLines(records: readonly TraceRecord[], withCodes: boolean): string[] {
  const open = new Map<number, OperationRecord>();
  const line = (invoked: OperationRecord, end: OperationRecord | null): string => {
    const answer =
      end === null
        ? 'no answer'
        : `${end.phase}${end.f === 'read' ? shown(end.value) : ''}${withCodes && end.code !== undefined ? ` (${end.code})` : ''} at ${ms(end.timeNs).toFixed(1)} ms`;
    const key = invoked.key === undefined ? '' : ` key ${JSON.stringify(invoked.key)}`;
    return `${ms(invoked.timeNs).toFixed(1)} ms  p${invoked.process} ${invoked.f}${key}${shown(invoked.value)}: ${answer}`;
  };
  const order: OperationRecord[] = [];
  const ends = new Map<OperationRecord, OperationRecord>();
  for (const record of records) {
    if (record.type !== 'op') continue;
    const invoked = open.get(record.process);
    if (record.phase === 'invoke') {
      open.set(record.process, record);
      order.push(record);
    } else if (invoked !== undefined) ends.set(invoked, record);
  }
  return order.map((invoked) => line(invoked, ends.get(invoked) ?? null));
}

/** Describes an invocation or a completion. */
function halfInWords({ phase, process, f, key, value, node }: OperationRecord): string {
  const what = `p${process} ${f}${key === undefined ? '' : ` ${JSON.stringify(key)}`}`;
  if (phase === 'invoke') return `${what}${value === undefined ? '' : ` := ${JSON.stringify(value)}`} ?`;
  const answer = phase === 'ok' && f === 'read' ? ` = ${JSON.stringify(value ?? null)}` : '';
  return `${what}${answer}: ${phase}${node === undefined ? '' : ` from ${node}`}`;
}

interface Row {
  readonly event: DiagramEvent;
  /** Identifies events of one kind between the same nodes; '' for events that are always shown. */
  readonly alike: string;
}

/** Clients have no column in the diagram. Their HTTP requests are shown at the node that receives them. */
function clientRequest({ phase, from, to, body, timeNs }: MessageRecord, method: string): Row | null {
  if (phase === 'drop' || !/^[A-Z]+ \//.test(body)) return null;
  return { event: { kind: 'note', timeMs: ms(timeNs), node: to, text: body }, alike: `${from} ${to} ${method}` };
}

/** The diagram row for a record, or null if the record does not appear in the diagram. */
function rowOf(record: TraceRecord, servers: ReadonlySet<string>, header: Pick<Header, 'epochs'>): Row | null {
  switch (record.type) {
    case 'msg': {
      const { from, to, body } = record;
      // What only keeps a connection going is told as nothing.
      if (record.phase === 'send' || !servers.has(to) || body === '') return null;
      const [word = ''] = body.split(' ');
      if (!servers.has(from)) return clientRequest(record, word);
      return {
        event: { kind: 'message', timeMs: ms(record.timeNs), from, to, text: body, lost: record.phase === 'drop' },
        alike: `${from} ${to} ${word}`,
      };
    }
    case 'belief':
      if (record.kind !== 'role' || record.value === 'follower' || !servers.has(record.node)) return null;
      return {
        event: {
          kind: 'note',
          timeMs: ms(record.timeNs),
          node: record.node,
          text: `${String(record.value)}${record.epoch === undefined ? '' : ` (${epochInWords(header, record.epoch)})`}`,
        },
        alike: `${record.node} ${String(record.value)}`,
      };
    case 'fault':
      return {
        event: {
          kind: 'fault',
          timeMs: ms(record.timeNs),
          text: faultRecordInWords(record),
        },
        alike: '',
      };
    case 'op':
      return { event: { kind: 'operation', timeMs: ms(record.timeNs), text: halfInWords(record) }, alike: '' };
    case 'note':
      if (printedBy(record) !== undefined || 'x-violation' in record) return null;
      return { event: { kind: 'fault', timeMs: ms(record.timeNs), text: record.text }, alike: '' };
    default:
      return null;
  }
}

export function faultRecordInWords({ fault, phase, detail }: FaultRecord): string {
  const known = detail !== null && typeof detail === 'object' && !Array.isArray(detail) && !(detail instanceof Uint8Array);
  const words = known ? faultInWords({ ...detail, fault, atMs: 0 } as unknown as Fault) : `${fault} ${JSON.stringify(detail)}`;
  if (phase === 'start') return words;
  return known && 'inWords' in detail && fault === 'kill' ? `${String(detail.node)} starts again` : `over: ${words}`;
}

const crashes: readonly string[] = ['kill', 'torn-write', 'power-loss', 'disk-loss'];

/** The faults of the schedule, and what the heal does to servers if the run gets that far. */
function faultLines({ faults, durationMs }: Plan, { afterHeal, timeUs }: JudgedRun): string[] {
  const line = (fault: Fault): string =>
    `${fault.atMs.toFixed(1)} ms  ${faultInWords(fault)}${fault.forMs === undefined ? '' : `, for ${fault.forMs} ms`}`;
  const isDownAtHeal = ({ fault, atMs, forMs = Number.POSITIVE_INFINITY }: Fault): boolean =>
    crashes.includes(fault) && atMs + forMs > durationMs;
  const down = timeUs > durationMs * 1000 ? faults.filter(isDownAtHeal).flatMap((fault) => ('node' in fault ? [fault.node] : [])) : [];
  const restarts = [...new Set(down)].map((node) => `${durationMs.toFixed(1)} ms  ${node}: started again`);
  return [...faults.map(line), ...restarts, ...afterHeal.map(line)];
}

function logLine(record: TraceRecord): string | null {
  const node = printedBy(record);
  return node === undefined || record.type !== 'note' ? null : `${ms(record.timeNs).toFixed(1)} ms  ${node}: ${record.text}`;
}

/** What happened from the first operation on. Polling is left out: a message that two nodes exchange more than a few times. */
function wholeStory(records: readonly TraceRecord[], servers: ReadonlySet<string>): DiagramEvent[] {
  const first = records.findIndex(({ type }) => type === 'op' || type === 'fault');
  const events = records.slice(Math.max(0, first)).flatMap((record) => {
    // The first client checks the result. Requests stand for the invocations.
    if (record.type === 'msg' && (record.from === 'c1' || record.body === 'connects' || record.phase === 'drop')) return [];
    if (record.type === 'op' ? record.phase === 'invoke' : record.type === 'fault' && record.phase === 'end' && record.fault === 'action')
      return [];
    return rowOf(record, servers, {})?.event ?? [];
  });
  const keyOf = (event: DiagramEvent): string =>
    event.kind === 'message' ? `${event.from} ${event.to} ${event.text.replace(/\d{4,}/g, '')}` : '';
  const counts = new Map<string, number>();
  for (const event of events) counts.set(keyOf(event), (counts.get(keyOf(event)) ?? 0) + 1);
  // A node that was paused gets all retransmissions at once.
  const isCopy = (event: DiagramEvent, i: number): boolean => JSON.stringify(event) === JSON.stringify(events[i - 1]);
  return events.filter((event, i) => event.kind !== 'message' || ((counts.get(keyOf(event)) ?? 0) <= POLLING && !isCopy(event, i)));
}

/** Runs the replay once more, records its trace, and describes it. */
export function failureStory(subject: Subject, replay: ReplayFile, options: StoryOptions = {}): FailureStory {
  checkFields('failureStory', options, STORY_FIELDS);
  const records: TraceRecord[] = [];
  const { plan } = replay;
  const run = simulate(subject, plan, { observer: new Recorder(subject, plan, (record) => records.push(record), { logs: true }) });
  return storyOf(subject, replay, { records, result: run }, options);
}

/** A run of a replay, with its trace. */
export interface RecordedFailure {
  readonly records: readonly TraceRecord[];
  readonly result: JudgedRun;
}

/** The same for a run that was recorded already. */
export function storyOf(
  subject: Subject,
  replay: ReplayFile,
  { records, result: run }: RecordedFailure,
  { rows = 24, width }: StoryOptions = {},
): FailureStory {
  const { plan } = replay;
  const header = records[0];
  const names = header?.type === 'header' ? (header.nodes ?? []) : [];
  const servers = new Set(names);
  const isWhole = subject.tellsWholeStory === true;
  const logs = records.flatMap((record) => logLine(record) ?? []);
  const story = { faults: faultLines(plan, run), operations: operationLines(records, isWhole), records, ...(logs.length > 0 && { logs }) };
  if (isWhole) {
    const events = wholeStory(records, servers);
    const kept = events.slice(-WHOLE_ROWS * rows);
    const involved = new Set(
      kept.flatMap((event) => (event.kind === 'message' ? [event.from, event.to] : event.kind === 'note' ? [event.node] : [])),
    );
    const columns = involved.size === 0 ? names : names.filter((name) => involved.has(name));
    return { ...story, diagram: messageDiagram(columns, kept, width), leftOut: events.length - kept.length };
  }
  const epochs = header?.type === 'header' ? header : {};
  const all = records.flatMap((record) => rowOf(record, servers, epochs) ?? []);
  // What happened after the last answer explains nothing that clients saw.
  const answers = records.flatMap((record) => (record.type === 'op' && record.phase === 'ok' ? [record] : []));
  const endMs = replay.violation?.invariant === 'linearizability' ? ms(answers.at(-1)?.timeNs) : Number.POSITIVE_INFINITY;
  const operations = new Set(records.flatMap((record) => (record.type === 'op' && record.phase === 'invoke' ? [record.seq] : []))).size;
  const fitting = all.filter(({ event }) => event.timeMs <= endMs && (event.kind !== 'operation' || operations <= OPERATIONS));
  const seen = new Map<string, number>();
  const kept: DiagramEvent[] = [];
  for (const { event, alike } of fitting.toReversed()) {
    const count = (seen.get(alike) ?? 0) + 1;
    seen.set(alike, count);
    if (kept.length < rows && (alike === '' || count <= ALIKE)) kept.push(event);
  }
  return { ...story, diagram: messageDiagram(names, kept.reverse(), width), leftOut: fitting.length - kept.length };
}
