/**
 * Reads every format from chunks of text or bytes: call `feed` for each chunk, then `end`. Besides its result, it holds
 * at most one line or EDN form. It detects the format from the content, not from the file name, unless the caller names
 * it.
 */
import { ChunkDecoder, checkFields, type OptionFields, pickFields } from '../../base/core/index.ts';
import { EdnSplitter } from './edn-splitter.ts';
import { detectFormat, readableFormats, type TraceFormat } from './format.ts';
import type { TraceView } from './history.ts';
import { JepsenImporter, type JepsenOptions } from './jepsen.ts';
import { parseJepsenForm } from './jepsen-edn.ts';
import { parseJepsenJson } from './jepsen-json.ts';
import { JepsenLogParser } from './jepsen-log.ts';
import { JsonRecordParser } from './json-record.ts';
import { LineSplitter } from './line-splitter.ts';
import { defaultLimits, excerpt, type ReadLimits, refuse } from './place.ts';
import type { RecordType, TraceRecord } from './records.ts';
import { ViewBuilder } from './view-builder.ts';
import { WholeOperations } from './whole-operations.ts';

export interface ReadOptions extends JepsenOptions {
  /** The name of the input in error messages, usually its path. */
  readonly source?: string;
  /** The default is detected from the content. */
  readonly format?: TraceFormat;
  readonly limits?: Partial<ReadLimits>;
}

const READ_FIELDS: OptionFields<ReadOptions> = {
  source: 'warn',
  format: 'refuse',
  limits: { fields: { maxLineChars: 'refuse', maxDepth: 'refuse', maxRecords: 'refuse', maxKept: 'refuse' } },
  keyed: 'refuse',
  model: 'refuse',
  failedCasCompared: 'refuse',
  timeUnit: { otherNames: ['unit'] },
};

interface Splitter {
  feed(text: string): void;
  end(): void;
}

const HEAD_CHARS = 4096;

/** Passes every record of an input to `sink`, with its line. Throws only LightconeError (LC_TRACE_..., LC_HISTORY_TIME). */
export class RecordReader {
  readonly #source: string;
  readonly #options: ReadOptions;
  readonly #limits: ReadLimits;
  readonly #sink: (record: TraceRecord, line: number) => void;
  readonly #decoder: ChunkDecoder;
  #format: TraceFormat | null;
  #splitter: Splitter | null = null;
  #importer: JepsenImporter | WholeOperations | null = null;
  /** The text that arrived before the format was known. */
  #head = '';
  #records = 0;

  constructor(options: ReadOptions, sink: (record: TraceRecord, line: number) => void) {
    checkFields('RecordReader', options, READ_FIELDS);
    this.#source = options.source ?? 'input';
    this.#options = options;
    this.#limits = { ...defaultLimits, ...options.limits };
    this.#sink = sink;
    this.#decoder = new ChunkDecoder(this.#source);
    this.#format = options.format ?? null;
  }

  /** null as long as it is not known. */
  get format(): TraceFormat | null {
    return this.#format;
  }

  /** The operations that were left out because no model checks them, with their counts. Complete after the end of the input. */
  get leftOut(): ReadonlyMap<string, number> {
    return this.#importer instanceof WholeOperations ? this.#importer.leftOut : new Map();
  }

  feed(chunk: string | Uint8Array): void {
    this.#text(this.#decoder.text(chunk));
  }

  #text(text: string): void {
    if (text === '') return;
    if (this.#splitter !== null) this.#splitter.feed(text);
    else {
      this.#head += text;
      this.#start(false);
    }
  }

  end(): void {
    this.#text(this.#decoder.end());
    if (this.#splitter === null) this.#start(true);
    this.#splitter?.end();
    this.#importer?.end();
  }

  #start(ended: boolean): void {
    const head = this.#head;
    const from = head.search(/\S/);
    this.#format ??= this.#detect(from, ended);
    if (this.#format === null) {
      if (!ended && head.length < (from < 0 ? this.#limits.maxLineChars : from + HEAD_CHARS)) return;
      this.#unknownFormat(head);
    }
    this.#head = '';
    this.#splitter = this.#makeSplitter(this.#format);
    this.#splitter.feed(head);
  }

  /**
   * Detects the format from complete lines. An incomplete line counts only at the size limit or at the end, so the
   * result does not depend on the borders of chunks.
   */
  #detect(from: number, ended: boolean): TraceFormat | null {
    const head = this.#head;
    const limit = from + HEAD_CHARS;
    if (from < 0) return null;
    for (let end = head.indexOf('\n', from); end >= 0 && end < limit; end = head.indexOf('\n', end + 1)) {
      const format = detectFormat(head.slice(0, end + 1), true);
      if (format !== null) return format;
    }
    return ended || head.length >= limit ? detectFormat(head.slice(0, limit)) : null;
  }

  #unknownFormat(head: string): never {
    const line = (/^\s*/.exec(head)?.[0] ?? '').split('\n').length;
    if (head.trim() === '') refuse('LC_TRACE_SYNTAX', this.#source, 1, `the input is empty: expected ${readableFormats}`);
    refuse('LC_TRACE_SYNTAX', this.#source, line, `not ${readableFormats}: ${excerpt(head.trim())}`);
  }

  #makeSplitter(format: TraceFormat): Splitter {
    const { maxLineChars } = this.#limits;
    if (format === 'lightcone') {
      const parser = new JsonRecordParser(this.#source, this.#limits);
      return new LineSplitter(this.#source, maxLineChars, (text, line) => {
        if (text === '' || text.trim() === '') return;
        this.#count(line);
        this.#sink(parser.parse(text, line), line);
      });
    }
    if (format === 'operations') {
      const operations = new WholeOperations(this.#source, this.#limits, this.#options, this.#sink);
      this.#importer = operations;
      return new EdnSplitter(this.#source, maxLineChars, (text, line) => {
        this.#count(line);
        operations.add(text, line);
      });
    }
    const importer = new JepsenImporter(this.#source, format, this.#options, this.#sink);
    this.#importer = importer;
    if (format !== 'jepsen-log') {
      const parse = format === 'jepsen-json' ? parseJepsenJson : parseJepsenForm;
      // Objects of JSON begin and end as maps of EDN do.
      return new EdnSplitter(this.#source, maxLineChars, (text, line) => {
        this.#count(line);
        importer.add(parse(text, line, this.#source, this.#limits), line);
      });
    }
    const parser = new JepsenLogParser(this.#source, this.#limits);
    return new LineSplitter(this.#source, maxLineChars, (text, line) => {
      this.#count(line);
      const operation = parser.parse(text, line);
      if (operation !== null) importer.add(operation, line);
    });
  }

  #count(line: number): void {
    if (++this.#records > this.#limits.maxRecords)
      refuse('LC_TRACE_LIMIT', this.#source, line, `more than ${this.#limits.maxRecords} records`);
  }
}

export interface ViewReadOptions extends ReadOptions {
  /** The kinds of record to keep besides `op`. The default is all except `msg`. */
  readonly keep?: Iterable<RecordType>;
}

const VIEW_READ_FIELDS: OptionFields<ViewReadOptions> = { ...READ_FIELDS, keep: 'refuse' };

/** Reads an input of any format into a TraceView. */
export class TraceReader {
  readonly #options: ViewReadOptions;
  readonly #records: RecordReader;
  #view: ViewBuilder | null = null;

  constructor(options: ViewReadOptions = {}) {
    checkFields('TraceReader', options, VIEW_READ_FIELDS);
    this.#options = options;
    this.#records = new RecordReader(pickFields(options, READ_FIELDS), (record, line) => this.#builder().add(record, line));
  }

  /** null as long as it is not known. */
  get format(): TraceFormat | null {
    return this.#records.format;
  }

  /** The operations that were left out because no model checks them, with their counts. Complete after `end`. */
  get leftOut(): ReadonlyMap<string, number> {
    return this.#records.leftOut;
  }

  /** Operations begun so far. */
  get operations(): number {
    return this.#view?.operations ?? 0;
  }

  /** Records so far, the header included. */
  get records(): number {
    return this.#view?.records ?? 0;
  }

  /** Adds the next part of the input. After it has thrown a LightconeError, do not call it again. */
  feed(chunk: string | Uint8Array): void {
    this.#records.feed(chunk);
  }

  /** Ends the input and returns the trace. Throws if the end of the input is invalid. */
  end(): TraceView {
    this.#records.end();
    return this.#builder().build();
  }

  #builder(): ViewBuilder {
    if (this.#view !== null) return this.#view;
    const { source, keep, limits } = this.#options;
    this.#view = new ViewBuilder({
      source: source ?? 'input',
      dropEchoes: this.#records.format !== 'lightcone',
      checked: true,
      ...(keep === undefined ? {} : { keep }),
      ...(limits?.maxKept === undefined ? {} : { maxKept: limits.maxKept }),
    });
    return this.#view;
  }
}

/** Reads an input that is completely in memory, as text or bytes. */
export function readTrace(input: string | Uint8Array, options: ViewReadOptions = {}): TraceView {
  const reader = new TraceReader(options);
  reader.feed(input);
  return reader.end();
}
