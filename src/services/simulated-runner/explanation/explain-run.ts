/**
 * Runs a failing plan once more, with everything recorded: its trace, its statements and who sent them. The search never pays for
 * this. The run has to have the hash of the saved one; if the recording disturbed it, it is repeated without callers.
 */

import type { NodeId } from '../../../base/core/index.ts';
import {
  descriptions,
  faultRecordInWords,
  type JudgedRun,
  namesOf,
  type Observer,
  type Plan,
  Recorder,
  type ReplayFile,
  type Subject,
  simulate,
} from '../../../simulator/index.ts';
import type { Explanation, TraceDetails } from '../../../verdicts/report/index.ts';
import type { Fault } from '../../../verdicts/scenario/index.ts';
import type { TraceRecord } from '../../../verdicts/trace/index.ts';
import { type Exchange, oneLine } from '../../wire/index.ts';
import { LOSE_ANSWER } from '../faults/incident.ts';
import { MIGRATION_NODE } from '../run/rollout/settings.ts';
import { TAP, type Tap, type TappingObserver } from '../run/tap.ts';
import { factsOf } from '../run/violations.ts';
import type { Segment } from '../runtime/network/segment.ts';
import { CallLabels } from './call-labels.ts';
import { CallSites } from './call-sites.ts';
import { citedOperationsOf } from './cited-operations.ts';
import { explanationOf, type FailedRun, type FaultMoment } from './explanation.ts';
import { queueTextOf } from './queue-statements.ts';
import { statementsOf } from './statements.ts';
import { type Connection, type Sent, Traffic } from './traffic.ts';

type Record = TraceRecord & TraceDetails;
type Message = Parameters<Observer['delivered']>;

export interface ExplainedRun {
  readonly result: JudgedRun;
  /** The detailed trace, with the logs. */
  readonly records: readonly Record[];
  readonly explanation: Explanation | null;
}

export interface ExplainOptions extends Pick<FailedRun, 'ofCause'> {
  readonly maxSteps?: number;
  /** Called every now and then. */
  readonly onProgress?: () => void;
}

const PROGRESS_MESSAGES = 200;
const LONGEST_MESSAGE = 200;

/** A recorder that also tells the traffic when statements arrive, and names them in the trace. */
class TrafficRecorder extends Recorder implements TappingObserver {
  readonly traffic: Traffic;
  /** The rows of the history that the violation names. */
  citedRows: readonly number[] = [];
  readonly #names: readonly string[];
  readonly #onProgress: (() => void) | undefined;
  readonly #contents = new Map<number, { readonly connection: Connection; readonly begun: readonly Sent[] }>();
  readonly #callLabels = new CallLabels();
  /** Of the segments of HTTP/2, by the id of their message. */
  readonly #labels = new Map<number, string>();
  #clock = { now: 0 };
  #sender: NodeId = 0;
  #senderPort = 0;

  constructor(subject: Subject, plan: Plan, records: Record[], onProgress?: () => void) {
    super(subject, plan, (record) => records.push(record), { descriptions, logs: true });
    this.#names = namesOf(plan);
    this.#onProgress = onProgress;
    const services = plan.nodes - (plan.backends?.length ?? 0);
    // The first client of a program with its own operations runs `check`.
    const checker = subject.model === null ? plan.nodes + 1 : null;
    const isWatched = (id: NodeId): boolean =>
      id <= services || this.#names[id - 1] === MIGRATION_NODE || (id > plan.nodes && id !== checker);
    this.traffic = new Traffic({
      names: this.#names,
      isWatched,
      isFromCheck: () => this.#sender === checker,
      lastSender: () => [this.#sender, this.#senderPort],
      nowUs: () => this.#clock.now,
    });
  }

  get [TAP](): Tap {
    return this.traffic;
  }

  override begin(world: Parameters<Recorder['begin']>[0]): void {
    this.#clock = world;
    super.begin(world);
  }

  override violated(...violation: Parameters<Recorder['violated']>): void {
    [, , this.citedRows] = violation;
    super.violated(...violation);
  }

  override sent(...message: Parameters<Recorder['sent']>): void {
    const [from, to, kind, payload, id] = message;
    const segment = payload as Segment;
    const content =
      kind === 'message' ? this.traffic.segmentSent(this.#names[(segment.fromOpener ? from : to) - 1] as string, segment) : null;
    if (content !== null) this.#contents.set(id, content);
    const label = kind === 'message' ? this.#callLabels.labelOf(segment.fromOpener ? from : to, segment) : undefined;
    if (label !== undefined) this.#labels.set(id, label);
    super.sent(...message);
  }

  override delivered(...message: Message): void {
    const [from, , kind, payload, id] = message;
    this.#sender = from;
    this.#senderPort = kind === 'message' ? (payload as Segment).port : 0;
    for (const sent of this.#contents.get(id)?.begun ?? []) sent.arrivedUs ??= this.#clock.now;
    if (id % PROGRESS_MESSAGES === 0) this.#onProgress?.();
    super.delivered(...message);
  }

  /** A single segment does not say which statement a name stands for, nor which of a pool's connections it is on. */
  labelled(record: Record, shortTexts: ReadonlyMap<Exchange, string | null>): Record {
    const label = record.type === 'msg' ? this.#labels.get(record.id) : undefined;
    if (record.type === 'msg' && label !== undefined) return { ...record, body: oneLine(label, LONGEST_MESSAGE) };
    const content = record.type === 'msg' && record.body !== '' ? this.#contents.get(record.id) : undefined;
    if (record.type !== 'msg' || content?.connection.isDatabase !== true) return record;
    const text = content.begun.map(({ exchange }) => shortTexts.get(exchange) ?? exchange.text).join('; ') || record.body;
    return { ...record, body: `#${content.connection.number} ${oneLine(text, LONGEST_MESSAGE)}` };
  }
}

const stringsIn = (value: unknown): readonly string[] =>
  typeof value === 'string' ? [value] : Object.values(value ?? {}).flatMap(stringsIn);

/** A fault that reports its own effect is shown by that report alone. */
function faultsIn(records: readonly Record[], names: readonly string[]): readonly FaultMoment[] {
  const reported = new Set(
    records.flatMap((record) => (record['x-faultAt'] !== undefined && record.type === 'note' ? [record.timeNs] : [])),
  );
  return records.flatMap((record): FaultMoment[] => {
    if (record.type === 'header') return [];
    const atUs = (record.timeNs ?? 0) / 1000;
    const node = record['x-faultAt'];
    if (record.type === 'note' && node !== undefined)
      return [{ atUs, text: record.text, isEnd: false, nodes: [node, record['x-faultHit'] ?? node] }];
    if (record.type !== 'fault') return [];
    if (record.phase === 'start' && reported.has(record.timeNs)) return [];
    const fault = record.detail as unknown as Fault;
    // Other actions wait for their moment, and report it.
    if (fault.fault === 'action' && (record.phase === 'end' || fault.name !== LOSE_ANSWER)) return [];
    // A restart has no end. Where a fail-over's own fault ends, the report that the old primary rejoins says more.
    if (record.phase === 'end' && (record.fault === 'restart' || reported.has(record.timeNs))) return [];
    const nodes = names.filter((name) => stringsIn(fault).includes(name));
    return [{ atUs, text: faultRecordInWords(record), isEnd: record.phase === 'end', nodes }];
  });
}

function record(subject: Subject, plan: Plan, { maxSteps, onProgress, ofCause }: ExplainOptions, withCallers: boolean): ExplainedRun {
  const records: Record[] = [];
  const observer = new TrafficRecorder(subject, plan, records, onProgress);
  const { traffic } = observer;
  const run = (): JudgedRun => simulate(subject, plan, { observer, ...(maxSteps !== undefined && { maxSteps }) });
  const result = withCallers ? traffic.origins.watch(run) : run();
  const hasEnded = result.violation?.invariant === 'program-ended';
  const faults = faultsIn(records, namesOf(plan));
  const cited = citedOperationsOf(result.history, observer.citedRows);
  const sites = new CallSites();
  const statements = result.violation === null ? [] : statementsOf(traffic.sent, sites);
  const shortTexts = new Map(statements.map((statement) => [statement.exchange, queueTextOf(statement)]));
  const facts = result.violation && factsOf(result.violation);
  const blamed = (facts?.kind === 'upgrade' || facts?.kind === 'deadlock' ? facts.cited : undefined)?.flatMap(({ node, text, sentUs }) => {
    const same = statements.filter(({ connection, exchange }) => connection.node === node && exchange.text === text);
    return same.findLast((statement) => statement.sentUs <= sentUs) ?? [];
  });
  const explanation =
    result.violation === null
      ? null
      : explanationOf({
          traffic,
          statements,
          faults,
          crashes: traffic.crashes,
          hasEnded,
          cited,
          sites,
          blamed,
          ofCause,
          isDeadlock: facts?.kind === 'deadlock',
        });
  // The contradiction of a key-value program is in its operations, which its story shows.
  const isNeeded = subject.model === null || explanation?.kind !== 'sequence';
  return { result, records: records.map((each) => observer.labelled(each, shortTexts)), explanation: isNeeded ? explanation : null };
}

/** Call it within a turn. */
export function explainRun(
  subject: Subject,
  { plan, hash }: Pick<ReplayFile, 'plan' | 'hash'>,
  options: ExplainOptions = {},
): ExplainedRun {
  const run = record(subject, plan, options, true);
  if (run.result.hash === hash) return run;
  const plain = record(subject, plan, options, false);
  return plain.result.hash === run.result.hash ? run : plain;
}
