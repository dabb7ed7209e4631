/**
 * Reads Jepsen's console log, its jepsen.log and its history.txt. Each line has one invocation or completion: `process
 * :type :f value [error]`, separated by tabs or blanks, with or without the logger's prefix (`INFO  jepsen.util - `). A
 * log message may have several lines, such as the test's map, its results or a stack trace. After an operation only a
 * log line is accepted, so that a damaged operation is never lost.
 */
import { EdnError, EdnParser } from './edn.ts';
import type { JepsenOperation } from './jepsen.ts';
import { isNemesis } from './jepsen-clients.ts';
import { excerpt, type ReadLimits, refuse } from './place.ts';

/** A log line: the level, alone or after a time and the name of a thread. */
const LEVEL = /^(?:\[?\d[\dT:.,\-/+ ]*\S*\s+(?:\[[^\]]*\]\s+)?)?\[?(?:INFO|WARN|WARNING|ERROR|DEBUG|TRACE|FATAL)\]?[\s:]/;
const LOGGER = /\bjepsen\.util(?::| -)?\s+/;
const OPERATION = /^(\d+|:[\w-]+)[\t ]+(:[\w-]+)[\t ]+(:[^\s,"()[\]{};]+)(?:[\t ]+(.*))?$/s;
/** Anywhere in a line: an operation by another logger. */
const EMBEDDED = /\s(?:\d+|:[\w-]+)\t:(?:invoke|ok|fail|info)\t/;
/** Process, type and name of an operation, anywhere in a line. */
const WHOLE = /(?:\d|:nemesis[\w-]*)[\t ]+:(?:invoke|ok|fail|info)[\t ]+:[^\s,"()[\]{};]/g;
const KINDS: ReadonlySet<string> = new Set([':invoke', ':ok', ':fail', ':info']);
/** An operation that is cut off. */
const ALMOST = /^(?:-?\d+|:[\w-]+)[\t ]*(?:[\t ]:|$)/;
/** The same inside a message or a title, where a number may occur alone. Only operations have keywords between tabs. */
const BEGUN = /^(?:-?\d+|:nemesis[\w-]*)[\t ]+:|\t:[a-z]|:(?:invoke|ok|fail|info)\t/;
const QUOTED = /^"(?:\[.*\]|\{.*\}|\(.*\))"/;
const STACK_TRACE = /^(?:\s+at\s|\s*\.\.\. \d+ (?:more|common frames omitted)|Caused by: |\s*[\w.$]+(?:Exception|Error|Throwable)(?::|$))/;
/** The values of a register repeat. So many texts of values, each of at most so many characters, are parsed only once. */
const REMEMBERED_VALUES = 256;
const REMEMBERED_CHARS = 12;

type ValueAndError = Pick<JepsenOperation, 'value' | 'error'>;

function countOperations(text: string): number {
  let count = 0;
  while (WHOLE.test(text)) count++;
  return count;
}

export class JepsenLogParser {
  readonly #source: string;
  readonly #limits: ReadLimits;
  readonly #values = new Map<string, ValueAndError>();
  /**
   * Whether the previous line may continue here: a `message` with any text, an `operation` with the stack trace of its
   * error.
   */
  #before: 'message' | 'operation' = 'message';

  constructor(source: string, limits: ReadLimits) {
    this.#source = source;
    this.#limits = limits;
  }

  /** Returns null for a line without an operation. Throws LC_TRACE_SYNTAX. */
  parse(text: string, line: number): JepsenOperation | null {
    if (text.trim() === '') return null;
    const isLogLine = LEVEL.test(text);
    const message = this.#message(text, isLogLine);
    const operation = OPERATION.exec(message);
    const found = countOperations(text);
    if (found > 1)
      refuse('LC_TRACE_SYNTAX', this.#source, line, `${found} operations on one line, where the end of a line is lost: ${excerpt(text)}`);
    const goesOn = !isLogLine && this.#before === 'message';
    if (operation !== null && !(goesOn && !KINDS.has(operation[2] as string))) {
      this.#before = 'operation';
      return this.#operation(operation, line);
    }
    const damaged = found > 0 || (goesOn ? BEGUN : ALMOST).test(message);
    if (damaged || !(isLogLine || goesOn || STACK_TRACE.test(text)))
      refuse('LC_TRACE_SYNTAX', this.#source, line, `neither an operation (process :type :f value) nor a log line: ${excerpt(text)}`);
    if (isLogLine) this.#before = 'message';
    return null;
  }

  #message(text: string, isLogLine: boolean): string {
    const logger = LOGGER.exec(text);
    if (logger !== null) return text.slice(logger.index + logger[0].length);
    const embedded = isLogLine ? EMBEDDED.exec(text) : null;
    return embedded === null ? text : text.slice(embedded.index + 1);
  }

  #operation(parts: RegExpExecArray, line: number): JepsenOperation {
    // Destructuring by index needs no iterator.
    const { 1: process, 2: type, 3: f, 4: rest } = parts as unknown as [string, string, string, string, string | undefined];
    // What a nemesis says of its fault is text.
    const isText = process.startsWith(':') && (type === ':info' || isNemesis(process));
    const { value, error } = isText ? { value: rest ?? null, error: undefined } : this.#value(rest ?? '', line);
    return { process: process.startsWith(':') ? process : Number(process), type, f, value, error };
  }

  /** Returns the value, which is one EDN form, and the error text after it. */
  #value(rest: string, line: number): ValueAndError {
    if (rest.length > REMEMBERED_CHARS) return this.#parseValue(rest, line);
    const known = this.#values.get(rest);
    if (known !== undefined) return known;
    const parsed = this.#parseValue(rest, line);
    if (this.#values.size < REMEMBERED_VALUES) this.#values.set(rest, parsed);
    return parsed;
  }

  #parseValue(rest: string, line: number): ValueAndError {
    const parser = new EdnParser(rest, this.#limits.maxDepth);
    // A spreadsheet saves [0 1] as "[0 1]": taken as a text, it would be another operation.
    if (QUOTED.test(rest))
      refuse(
        'LC_TRACE_SYNTAX',
        this.#source,
        line,
        `a collection in quotes, as spreadsheets save it: ${excerpt(rest)}: take the quotes away`,
      );
    try {
      const value = parser.form();
      const error = rest.slice(parser.at).trim();
      if (error !== '' && !/\s/.test(rest.charAt(parser.at))) throw new EdnError(`${excerpt(error)} follows the value`, parser.at);
      return { value, error: error === '' ? undefined : error };
    } catch (error) {
      if (!(error instanceof EdnError)) throw error;
      refuse('LC_TRACE_SYNTAX', this.#source, line, `${error.message}, in the value ${excerpt(rest)}`);
    }
  }
}
