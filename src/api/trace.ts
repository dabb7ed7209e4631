/** The entry point `lightcone/trace`. */
export {
  /** @deprecated Internal. */
  decodeText,
} from '../base/core/index.ts';
export {
  type ApplyRecord,
  type BeliefRecord,
  buildView,
  canonicalText,
  checkValue,
  defaultLimits,
  detectFormat,
  /** @deprecated Internal. */
  EdnError,
  /** @deprecated Internal. */
  EdnParser,
  type EventRecord,
  /** @deprecated Internal. */
  epochInWords,
  FAIL,
  type FaultRecord,
  formatRecord,
  type Header,
  type History,
  HistoryBuilder,
  type HistoryBuilderOptions,
  INFO,
  /** @deprecated Internal. */
  Interner,
  /** @deprecated Internal. */
  MAX_SEQ,
  type MessageRecord,
  NEVER,
  NONE,
  /** @deprecated Internal. */
  NotAValue,
  type NoteRecord,
  OK,
  type OperationRecord,
  type ReadLimits,
  type ReadOptions,
  RecordReader,
  type RecordType,
  /** @deprecated Internal. */
  readableFormats,
  readTrace,
  /** @deprecated Internal. */
  showInput,
  type TimeUnit,
  TRACE_VERSION,
  type TraceFormat,
  TraceReader,
  type TraceRecord,
  type TraceView,
  TraceWriter,
  timeUnits,
  traceFormats,
  ViewBuilder,
  type ViewOptions,
  type ViewReadOptions,
  type Wording,
  writeJson,
} from '../verdicts/trace/index.ts';
