/**
 * Writes records as lines. Fields have a fixed order and keys inside values are sorted, so equal records give equal
 * bytes. The lines go to a sink.
 */
import { LightconeError, type Value } from '../../base/core/index.ts';
import { MAX_SEQ } from './history-builder.ts';
import { writeJson } from './json-value.ts';
import { type OperationRecord, TRACE_VERSION, type TraceRecord } from './records.ts';

/** The fields of all records except operations: `type`, then the order, then the content. */
const fieldOrder = [
  ...['type', 'trace', 'seed', 'source', 'model', 'nodes', 'processNodes', 'initial', 'scenario'],
  ...['seq', 'timeNs', 'clock', 'offsetNs', 'uncertaintyNs', 'phase', 'from', 'to', 'id', 'body'],
  ...['fault', 'detail', 'node', 'subject', 'kind', 'subscription', 'index', 'op', 'value'],
  ...['epoch', 'localNs', 'text'],
];

/** Returns one line without the line end. */
export function formatRecord(record: TraceRecord): string {
  if (record.type === 'op') return formatOperation(record);
  const fields = record as unknown as { readonly [field: string]: Value | undefined };
  let text = '';
  for (const field of fieldOrder) {
    const value = fields[field];
    if (value !== undefined) text += `${text === '' ? '{' : ','}"${field}":${writeJson(value)}`;
  }
  return `${text}}`;
}

/** A faster version for operations, the most frequent kind. A test reads its lines back. */
function formatOperation(record: OperationRecord): string {
  const { seq, timeNs, phase, process, f, key, node, value, revision, code, final } = record;
  let text = `{"type":"op","seq":${seq}`;
  if (timeNs !== undefined) text += `,"timeNs":${timeNs}`;
  text += `,"phase":"${phase}","process":${process},"f":${JSON.stringify(f)}`;
  if (key !== undefined) text += `,"key":${writeJson(key)}`;
  if (node !== undefined) text += `,"node":${JSON.stringify(node)}`;
  if (value !== undefined) text += `,"value":${writeJson(value)}`;
  if (revision !== undefined) text += `,"revision":${revision}`;
  if (code !== undefined) text += `,"code":${JSON.stringify(code)}`;
  if (final !== undefined) text += `,"final":${final}`;
  return `${text}}`;
}

const CHUNK_CHARS = 65536;

export class TraceWriter {
  readonly #sink: (text: string) => void;
  #pending = '';
  #started = false;
  #lastSeq = -1;

  /** `sink` receives complete lines, several at a time. */
  constructor(sink: (text: string) => void) {
    this.#sink = sink;
  }

  /**
   * Writes a record: first the header, then records with strictly increasing `seq`. Throws LC_HISTORY_TIME or
   * LC_TRACE_SYNTAX before it writes anything.
   */
  write(record: TraceRecord): void {
    if (record.type === 'header') {
      if (this.#started) throw new LightconeError('LC_TRACE_SYNTAX', 'the header must be the first record of a trace');
      if (record.trace !== TRACE_VERSION)
        throw new LightconeError('LC_TRACE_VERSION', `this writer writes version ${TRACE_VERSION}, not ${record.trace}`);
      this.#started = true;
    } else {
      if (!this.#started)
        throw new LightconeError('LC_TRACE_SYNTAX', `a trace starts with its header, not with a record of type ${record.type}`);
      if (record.seq <= this.#lastSeq)
        throw new LightconeError('LC_HISTORY_TIME', `seq ${record.seq} comes after seq ${this.#lastSeq}: the order runs backwards`);
      if (record.seq > MAX_SEQ) throw new LightconeError('LC_TRACE_SYNTAX', `seq ${record.seq} exceeds ${MAX_SEQ}`);
      this.#lastSeq = record.seq;
    }
    this.#pending += `${formatRecord(record)}\n`;
    if (this.#pending.length >= CHUNK_CHARS) this.end();
  }

  /** Passes the remaining lines to the sink. */
  end(): void {
    if (this.#pending !== '') this.#sink(this.#pending);
    this.#pending = '';
  }
}
