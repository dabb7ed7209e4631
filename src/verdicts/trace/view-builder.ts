/**
 * Builds a TraceView from records: operations as columns, and beliefs, faults and all others as lists. It checks the
 * order of all records that have the recorder's clock. Messages are kept only on request, because a trace may hold
 * millions.
 */
import { checkFields, type OptionFields } from '../../base/core/index.ts';
import type { TraceView } from './history.ts';
import { HistoryBuilder, type HistoryBuilderOptions } from './history-builder.ts';
import { defaultLimits, refuse } from './place.ts';
import { RecordChecker } from './record-checker.ts';
import { type BeliefRecord, type FaultRecord, type Header, type RecordType, TRACE_VERSION, type TraceRecord } from './records.ts';

export interface ViewOptions extends HistoryBuilderOptions {
  /** The kinds to keep besides `op`. The default is all except `msg`. A kind that is not kept is not `present`. */
  readonly keep?: Iterable<RecordType>;
  /** The maximum number of records of each kind. One more is refused (LC_TRACE_LIMIT), so no record is dropped silently. */
  readonly maxKept?: number;
}

const VIEW_FIELDS: OptionFields<ViewOptions> = {
  source: 'warn',
  keep: 'refuse',
  maxKept: 'refuse',
  dropEchoes: 'refuse',
  checked: 'refuse',
};

const KEPT: readonly RecordType[] = ['fault', 'belief', 'apply', 'event', 'note'];

export class ViewBuilder {
  readonly #source: string;
  readonly #keep: ReadonlySet<RecordType>;
  readonly #maxKept: number;
  readonly #history: HistoryBuilder;
  readonly #checker: RecordChecker | null;
  readonly #beliefs: BeliefRecord[] = [];
  readonly #faults: FaultRecord[] = [];
  readonly #others: TraceRecord[] = [];
  readonly #present = new Set<RecordType>();
  #header: Header | null = null;
  #records = 0;
  #lastSeq = -1;
  #lastNs = Number.NEGATIVE_INFINITY;

  constructor(options: ViewOptions = {}) {
    checkFields('ViewBuilder', options, VIEW_FIELDS);
    this.#source = options.source ?? 'trace';
    this.#keep = new Set(options.keep ?? KEPT);
    this.#maxKept = options.maxKept ?? defaultLimits.maxKept;
    this.#history = new HistoryBuilder({ source: this.#source, dropEchoes: options.dropEchoes ?? false, checked: true });
    this.#checker = options.checked === true ? null : new RecordChecker(this.#source, defaultLimits.maxDepth);
  }

  /** Records taken so far, the header included. */
  get records(): number {
    return this.#records;
  }

  /** Operations begun so far. */
  get operations(): number {
    return this.#history.count;
  }

  add(record: TraceRecord, line = 0): void {
    this.#checker?.check(record, null, line);
    this.#records++;
    if (record.type === 'header') {
      if (this.#header !== null || this.#records > 1) refuse('LC_TRACE_SYNTAX', this.#source, line, 'the header must be the first record');
      this.#header = record;
      this.#present.add('header');
      if (record.processNodes !== undefined) this.#history.processNodes = record.processNodes;
      return;
    }
    if (this.#header === null)
      refuse('LC_TRACE_SYNTAX', this.#source, line, `a trace starts with its header, not with a record of type ${record.type}`);
    this.#order(record, line);
    if (record.type === 'op') {
      this.#history.add(record, line);
      this.#present.add('op');
    } else if (this.#keep.has(record.type)) this.#keepRecord(record, line);
  }

  /** Throws LC_TRACE_SYNTAX when there was no header. */
  build(): TraceView {
    if (this.#header === null) refuse('LC_TRACE_SYNTAX', this.#source, 0, 'no header: the trace is empty');
    return {
      header: this.#header,
      history: this.#history.build(),
      beliefs: this.#beliefs,
      faults: this.#faults,
      others: this.#others,
      present: this.#present,
      timed: this.#history.timed,
    };
  }

  #order(record: Exclude<TraceRecord, Header>, line: number): void {
    if (record.seq <= this.#lastSeq)
      refuse('LC_HISTORY_TIME', this.#source, line, `seq ${record.seq} comes after seq ${this.#lastSeq}: the order runs backwards`);
    this.#lastSeq = record.seq;
    if (record.timeNs === undefined || (record.type !== 'op' && record.clock !== undefined)) return;
    if (record.timeNs < this.#lastNs)
      refuse('LC_HISTORY_TIME', this.#source, line, `time ${record.timeNs} ns comes after ${this.#lastNs} ns: time runs backwards`);
    this.#lastNs = record.timeNs;
  }

  #keepRecord(record: Exclude<TraceRecord, Header>, line: number): void {
    const list: TraceRecord[] = record.type === 'belief' ? this.#beliefs : record.type === 'fault' ? this.#faults : this.#others;
    if (list.length >= this.#maxKept)
      refuse('LC_TRACE_LIMIT', this.#source, line, `more than ${this.#maxKept} records to keep; this one is of type ${record.type}`);
    list.push(record);
    this.#present.add(record.type);
  }
}

/** Builds a view of records in memory. If the first record is no header, one is added. */
export function buildView(records: Iterable<TraceRecord>, options: ViewOptions = {}): TraceView {
  const builder = new ViewBuilder(options);
  for (const record of records) {
    if (builder.records === 0 && record.type !== 'header') builder.add({ type: 'header', trace: TRACE_VERSION });
    builder.add(record);
  }
  if (builder.records === 0) builder.add({ type: 'header', trace: TRACE_VERSION });
  return builder.build();
}
