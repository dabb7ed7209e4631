/**
 * Reads the statements of one connection to PostgreSQL, and their results: simple queries, and the extended protocol with named
 * statements and pipelining ("Message Flow" in the manual). After an error the server skips all messages up to the next Sync.
 */

import type { Decoder, Exchange } from '../../../wire/index.ts';
import { NO_VALUES, SqlExecution } from '../../sql/execution.ts';
import { errorField, type Message, PostgresMessages, textsIn, VERSION } from './messages.ts';
import { type Field, originsOf } from './origins.ts';
import { readPostgres } from './statement-reader.ts';
import { afterTexts, boundValues, numbersAt, valuesAt } from './values.ts';

const UNIQUE_VIOLATION = '23505';

interface Prepared {
  readonly sql: string;
  types: readonly number[];
  columns: readonly Field[];
}

/** A statement from its text to its result. */
class Execution {
  readonly exchange: Exchange;
  readonly prepared: Prepared;
  readonly #formats: readonly number[];
  readonly #statement: SqlExecution;

  constructor(prepared: Prepared, parameters = NO_VALUES, formats: readonly number[] = []) {
    this.prepared = prepared;
    this.#formats = formats;
    this.#statement = new SqlExecution(prepared.sql, readPostgres(prepared.sql), parameters);
    this.exchange = this.#statement.exchange;
  }

  addRow(body: Buffer): void {
    const types = this.prepared.columns.map(({ type }) => type);
    this.#statement.addRow(() => valuesAt(body, 0, this.#formats, types));
  }

  /** `tag` is that of CommandComplete, such as `UPDATE 1`. */
  complete(tag: string): void {
    const [, verb, count] = /^(SELECT|INSERT|UPDATE|DELETE|MERGE)(?: \d+)? (\d+)$/.exec(tag) ?? [];
    this.#statement.complete({
      names: this.prepared.columns.map(({ name }) => name),
      originsIn: (statement) => originsOf(statement, this.prepared.columns),
      count: count === undefined ? undefined : Number(count),
      changesRows: verb !== 'SELECT',
      isRolledBack: tag === 'ROLLBACK',
    });
  }

  /**
   * Handles PortalSuspended. A read with a client-side limit of one row, which sqlx uses, is treated like LIMIT 1.
   * The row count stays unknown for a larger limit (a cursor's batch size), and for a write, which may change more rows than it returns.
   */
  suspend(): void {
    const { exchange } = this;
    const readsOneRow = exchange.result === null && this.#statement.rowCount === 1 && exchange.accesses.every(({ writes }) => !writes);
    this.complete('');
    if (readsOneRow) exchange.rowCount = 1;
  }

  fail(body: Buffer): void {
    const code = errorField(body, 'C');
    this.#statement.fail(code, errorField(body, 'M'), code === UNIQUE_VIOLATION);
  }
}

/** A message of the client that the server has yet to answer. */
type Expected =
  | { readonly type: 'Q' | 'E'; readonly execution: Execution; isFlushed?: true }
  | { readonly type: 'P' | 'D'; readonly prepared: Prepared }
  | { readonly type: 'S' };

function columnsOf(body: Buffer): Prepared['columns'] {
  let at = 2;
  return Array.from({ length: body.readUInt16BE(0) }, () => {
    const end = afterTexts(body, 1, at);
    const name = body.toString('utf8', at, end - 1);
    at = end + 18;
    return { name, table: body.readUInt32BE(end), attribute: body.readInt16BE(end + 4), type: body.readUInt32BE(end + 6) };
  });
}

const prepare = (sql: string, types: readonly number[] = []): Prepared => ({ sql, types, columns: [] });

export class PostgresDecoder implements Decoder {
  readonly #fromClient = new PostgresMessages();
  readonly #fromServer = new PostgresMessages();
  readonly #statements = new Map<string, Prepared>();
  readonly #portals = new Map<string, Execution>();
  readonly #expected: Expected[] = [];
  /** Executed since the last Sync. A commit at the Sync can still fail. */
  #unsynced: Execution[] = [];
  #isStarted = false;
  readonly #login: { [name: string]: string } = {};
  /** The server answers a request for encryption with a single byte. */
  #singleBytes = 0;

  sent(data: Uint8Array): readonly Exchange[] {
    const begun: Exchange[] = [];
    this.#fromClient.add(Buffer.from(data));
    for (let next = this.#fromClient.next(this.#isStarted); next !== null; next = this.#fromClient.next(this.#isStarted)) {
      const expected = this.#ask(next);
      if (expected !== null) this.#expected.push(expected);
      if (expected !== null && 'execution' in expected) begun.push(Object.assign(expected.execution.exchange, { login: this.#login }));
    }
    return begun;
  }

  #statement(name: string): Prepared {
    return this.#statements.get(name) ?? prepare(`EXECUTE ${name}`);
  }

  #ask({ type, body }: Message): Expected | null {
    const [first = '', second = ''] = textsIn(body);
    if (type === '') {
      this.#isStarted = body.readInt32BE(0) >> 16 === VERSION >> 16;
      if (!this.#isStarted) this.#singleBytes++;
      else for (const [, name = '', value = ''] of body.toString('utf8', 4).matchAll(/([^\0]+)\0([^\0]*)\0/g)) this.#login[name] = value;
    } else if (type === 'Q') return { type, execution: new Execution(prepare(first)) };
    else if (type === 'P') {
      this.#statements.set(first, prepare(second, numbersAt(body, afterTexts(body, 2), 4)));
      return { type, prepared: this.#statement(first) };
    } else if (type === 'B') {
      const { resultFormats, ...parameters } = boundValues(body, this.#statement(second).types);
      this.#portals.set(first, new Execution(this.#statement(second), parameters, resultFormats));
    } else if (type === 'D') {
      const name = first.slice(1);
      return { type, prepared: first.startsWith('S') ? this.#statement(name) : (this.#portals.get(name)?.prepared ?? prepare('')) };
    } else if (type === 'E') return { type, execution: this.#portals.get(first) ?? new Execution(prepare(`FETCH ${first}`)) };
    const latest = this.#expected.at(-1);
    if (type === 'H' && latest?.type === 'E') latest.isFlushed = true;
    return type === 'S' ? { type } : null;
  }

  received(data: Uint8Array): readonly Exchange[] {
    const skipped = Math.min(this.#singleBytes, data.length);
    this.#singleBytes -= skipped;
    this.#fromServer.add(Buffer.from(data.subarray(skipped)));
    const ended = new Set<Exchange>();
    for (let next = this.#fromServer.next(true); next !== null; next = this.#fromServer.next(true))
      for (const { exchange } of this.#answer(next)) ended.add(exchange);
    return [...ended];
  }

  /** Clients hand a result over at ReadyForQuery or after their Flush, and an error either there or at once. Both count as an end. */
  #answer({ type, body }: Message): readonly Execution[] {
    const [head] = this.#expected;
    if (head === undefined) return [];
    if (type === 'E') return this.#fail(head, body);
    if (type === 'Z') return this.#ready(String(body));
    if (head.type === 'P' && type === '1') this.#expected.shift();
    else if (head.type === 'D') {
      if (type === 't') head.prepared.types = numbersAt(body, 0, 4);
      if (type === 'T') head.prepared.columns = columnsOf(body);
      if (type === 'T' || type === 'n') this.#expected.shift();
    } else if ('execution' in head) {
      const { execution } = head;
      if (type === 'T') execution.prepared.columns = columnsOf(body);
      if (type === 'D') execution.addRow(body);
      if (!'CIs'.includes(type)) return [];
      if (type === 's') execution.suspend();
      else execution.complete(textsIn(body)[0] ?? '');
      if (head.type === 'Q') {
        execution.prepared.columns = [];
        return [];
      }
      this.#expected.shift();
      this.#unsynced.push(execution);
      if (head.isFlushed) return this.#unsynced.splice(0);
    }
    return [];
  }

  #fail(head: Expected, body: Buffer): readonly Execution[] {
    const syncAt = this.#expected.findIndex(({ type }) => type === 'S');
    const dropped = head.type === 'Q' ? [head] : this.#expected.splice(0, syncAt < 0 ? this.#expected.length : syncAt);
    const [own, ...skipped] = dropped.flatMap((each) => ('execution' in each ? [each.execution] : []));
    // postgres.js prepares a statement before it sends the parameters.
    const failed = own ?? ('prepared' in head ? new Execution(head.prepared) : this.#unsynced.pop());
    if (failed === undefined) return [];
    failed.fail(body);
    for (const { exchange } of skipped) Object.assign(exchange, { result: 'skipped after an error', failed: true, accesses: [] });
    if (head.type !== 'Q') this.#unsynced.push(failed, ...skipped);
    return [failed];
  }

  #ready(status: string): readonly Execution[] {
    const [head] = this.#expected;
    if (head?.type !== 'Q' && head?.type !== 'S') return [];
    this.#expected.shift();
    // One query may hold a whole transaction.
    if (head.type === 'Q' && status === 'I') head.execution.exchange.isInTransaction = false;
    const ended = head.type === 'Q' ? [...this.#unsynced, head.execution] : this.#unsynced;
    this.#unsynced = [];
    return ended;
  }
}
