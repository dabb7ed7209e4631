/** Converts one line of the JSON Lines format to one record, and checks every field (record-checker.ts). */
import { parseJson } from '../../base/core/index.ts';
import { OperationLineParser } from './operation-line.ts';
import { excerpt, type ReadLimits, refuse } from './place.ts';
import { RecordChecker } from './record-checker.ts';
import type { TraceRecord } from './records.ts';

export class JsonRecordParser {
  readonly #source: string;
  readonly #checker: RecordChecker;
  readonly #usual = new OperationLineParser();

  constructor(source: string, limits: ReadLimits) {
    this.#source = source;
    this.#checker = new RecordChecker(source, limits.maxDepth);
  }

  /** Throws LC_TRACE_SYNTAX or LC_TRACE_VERSION naming line, field and value. */
  parse(text: string, line: number): TraceRecord {
    return this.#usual.parse(text) ?? this.parseFully(text, line);
  }

  /** As parse, without the fast path. */
  parseFully(text: string, line: number): TraceRecord {
    const raw = parseJson(text);
    if (raw === undefined) refuse('LC_TRACE_SYNTAX', this.#source, line, `not JSON: ${excerpt(text)}`);
    return this.#checker.check(raw, text, line);
  }
}
