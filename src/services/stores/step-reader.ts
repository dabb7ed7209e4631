/** Describes the statements and calls of a service as steps: which data they touch, and whether they did anything. */
import { crc32 } from 'node:zlib';
import type { ServiceStep } from '../steps/index.ts';
import {
  type Access,
  type Decoder,
  type Exchange,
  hasFoundNothing,
  isSafeMethod,
  oneLine,
  type ServiceRequest,
  withoutValues,
} from '../wire/index.ts';
import { createDecoder, hasKeys, rulesOf, storeNamed } from './table.ts';

type IsolationLevel = Pick<NonNullable<Exchange['isolation']>, 'readsSnapshot' | 'isSerializable'>;

export type StepContent = Omit<ServiceStep, 'signature' | 'idleSignature' | 'occurrence' | 'node' | 'atUs' | 'isBackground'> &
  Pick<ServiceRequest, 'statement'> & {
    /** Stands for its connection, or for its transaction of MongoDB. */
    readonly session?: symbol | string;
  };

const LONGEST_TEXT = 100;
/** Bounds the memory of the remembered outcomes. */
const LONGEST_SQL = 16_000;
/** The errors of PostgreSQL, MySQL and MongoDB. Another service may pass their texts on. */
const DEADLOCK = /^(40P01|1213) |deadlock/i;
const DUPLICATE = /^(23505|1062|11000) |E11000|duplicate (key|entry)/i;

function dataOf(
  peer: string,
  { kind, statement }: ServiceRequest,
  exchanges: readonly Exchange[],
): Pick<ServiceStep, 'reads' | 'writes' | 'accesses' | 'filters' | 'isPlainInsert'> {
  const anything = [`${peer} *`];
  if (kind === 'call')
    return {
      accesses: [],
      filters: [],
      ...(isSafeMethod(statement.split(' ', 1)[0] as string) ? { reads: anything, writes: [] } : { reads: [], writes: anything }),
    };
  const accesses = exchanges.flatMap((exchange) => exchange.accesses);
  const usesNoData = exchanges.length === 0 ? kind === 'begin' || kind === 'commit' : exchanges.every((each) => each.usesNoData);
  const isUnknown = kind === 'script' || exchanges.some((exchange) => exchange.isUnknown) || (accesses.length === 0 && !usesNoData);
  const nameOf = ({ name }: Access): string => `${peer} ${(hasKeys(peer) ? withoutValues(name) : name).toLowerCase()}`;
  const isPlainInsert = !isUnknown && accesses.length === 1 && accesses.every(({ insert }) => insert === 'plain');
  return {
    ...(isPlainInsert && { isPlainInsert }),
    reads: [...accesses.map(nameOf), ...(isUnknown ? anything : [])],
    writes: accesses.filter(({ writes }) => writes).map(nameOf),
    accesses,
    filters: accesses.map((access) => ({ name: nameOf(access), equalities: access.where })),
  };
}

const opensTransaction = ({ control, transaction, isInTransaction }: Exchange): boolean =>
  control === 'begin' || control === 'snapshot' || transaction !== undefined || isInTransaction === true;

function withShortValues(whole: string): string {
  const [text, parameters] = JSON.parse(whole) as readonly [string, readonly (string | null)[]];
  const shortened = text.replace(/"[^"]*"|'([^']*)'/g, (quoted, value?: string) =>
    value === undefined ? quoted : `'${value.slice(0, LONGEST_TEXT)}'`,
  );
  return JSON.stringify([shortened, parameters.map((value) => value?.slice(0, LONGEST_TEXT) ?? null)]);
}

function keptSql(whole: string | undefined): Pick<ServiceStep, 'sql'> {
  const sql = whole !== undefined && whole.length > LONGEST_SQL ? withShortValues(whole) : whole;
  return sql === undefined || sql.length > LONGEST_SQL ? {} : { sql };
}

/** The commands of a Redis transaction mostly come in one step with their EXEC. */
function textOf(exchanges: readonly Exchange[]): string | undefined {
  const queued = exchanges.flatMap(({ control, text }) => (control === undefined ? text : []));
  return exchanges.at(-1)?.command === 'EXEC' && queued.length > 0 ? `EXEC (${queued.join('; ')})` : exchanges.at(-1)?.text;
}

/** Describes a request's statements before they are answered. Without `exchanges`, the step may use any data of its peer. */
export function describeExchanges(peer: string, request: ServiceRequest, exchanges: readonly Exchange[] = []): StepContent {
  const last = exchanges.at(-1);
  const data = dataOf(peer, request, exchanges);
  const isKnownSql = rulesOf(peer).model === 'tables' && last !== undefined && exchanges.every(({ isUnknown }) => !isUnknown);
  // The request was classified only by its first word, which may be WITH.
  const isQuery = isKnownSql && data.accesses.length > 0 && data.accesses.every(({ action }) => action === 'read');
  return {
    ...Object.assign({}, ...exchanges.map(({ traits }) => traits)),
    ...data,
    kind: isQuery && request.kind === 'write' ? 'read' : request.kind,
    statement: request.statement,
    peer,
    text: oneLine(textOf(exchanges) || request.statement, LONGEST_TEXT),
    ...(rulesOf(peer).model === 'tables' && keptSql(last?.whole)),
    ...(last?.outline && { outline: last.outline }),
    ...(last?.idempotencyKey !== undefined && { hasIdempotencyKey: true }),
    ...(isKnownSql && data.accesses.length === 0 && { usesNoTable: true }),
    isInTransaction: false,
    isEmpty: false,
    collision: null,
  };
}

function collisionIn(exchanges: readonly Exchange[]): ServiceStep['collision'] {
  const errors = exchanges.flatMap(({ error }) => (error === undefined ? [] : `${error.code} ${error.message}`));
  if (errors.some((error) => DEADLOCK.test(error))) return 'a deadlock';
  return errors.some((error) => DUPLICATE.test(error)) ? 'a duplicate key' : null;
}

/** Reads one connection of a service. */
export class StepReader {
  readonly #peer: string;
  /** Null after bytes that it could not read. */
  #decoder: Decoder | null;
  #answered: Exchange[] = [];
  /** What the open transaction has written. Null: none is open. */
  #written: string[] | null = null;
  readonly #session = Symbol();
  /** The isolation level of the session's transactions, and that of the open or next transaction. */
  readonly #levels: { session: IsolationLevel; transaction?: IsolationLevel | undefined };
  #checksum = 0;

  /** `peer`: the name of the database, host or service at `port`. */
  constructor(peer: string, port: number) {
    const store = storeNamed(peer);
    this.#peer = peer;
    this.#levels = { session: { readsSnapshot: store?.readsSnapshotByDefault ?? false } };
    this.#decoder = store?.port === port ? store.createDecoder() : createDecoder(port);
  }

  /** False after bytes that it could not read. */
  get isReadable(): boolean {
    return this.#decoder !== null;
  }

  /** Returns the exchanges that the bytes begin or end. */
  add(direction: keyof Decoder, data: Uint8Array): readonly Exchange[] {
    try {
      const exchanges = this.#decoder?.[direction](data) ?? [];
      if (direction === 'sent') return exchanges;
      this.#answered.push(...exchanges);
      this.#checksum = crc32(data, this.#checksum);
      return exchanges;
    } catch {
      this.#decoder = null;
      return [];
    }
  }

  #levelAfter(exchanges: readonly Exchange[]): IsolationLevel {
    for (const { isolation, control } of exchanges) {
      const isOfSession = isolation?.scope === 'session' || (isolation?.scope === 'current' && this.#written === null);
      if (isolation !== undefined) this.#levels[isOfSession ? 'session' : 'transaction'] = isolation;
      if (control === 'commit' || control === 'rollback') this.#levels.transaction = undefined;
    }
    return exchanges.some(({ transaction }) => transaction) ? { readsSnapshot: true } : (this.#levels.transaction ?? this.#levels.session);
  }

  /** The step whose answer has just been added. On HTTP/2, the answers of other streams may have come with it. */
  take(request: ServiceRequest, streamId?: number): StepContent {
    // A decoder may end an exchange twice: at its error, and when the server is ready again.
    const exchanges = [...new Set(this.#answered)].filter((exchange) => exchange.streamId === streamId);
    this.#answered = this.#answered.filter((exchange) => exchange.streamId !== streamId);
    const { writes: own, ...described } = describeExchanges(this.#peer, request, exchanges);
    const last = exchanges.at(-1);
    if (exchanges.some(opensTransaction)) this.#written ??= [];
    this.#written?.push(...own);
    const writes = request.kind === 'commit' ? (this.#written ?? own) : own;
    if (exchanges.some(({ control }) => control === 'commit' || control === 'rollback') || last?.isInTransaction === false)
      this.#written = null;
    const checksum = this.#checksum;
    this.#checksum = 0;
    const level = this.#levelAfter(exchanges);
    const isEmptyAnswer = last !== undefined && hasFoundNothing(last);
    return {
      ...described,
      ...(last?.error?.code !== undefined && { errorCode: last.error.code }),
      session: last?.transaction ?? this.#session,
      isInTransaction: this.#written !== null,
      ...(level.readsSnapshot && this.#written !== null && { readsSnapshot: true }),
      ...(level.isSerializable && this.#written !== null && { isSerializable: true }),
      ...((last?.control === 'rollback' || (last?.control === 'commit' && last.failed)) && { isRollback: true }),
      ...(last !== undefined && checksum !== 0 && { checksum }),
      isEmpty: request.kind === 'commit' ? writes.length === 0 : (own.length === 0 || request.kind === 'script') && isEmptyAnswer,
      ...(own.length > 0 && (last?.failed || (isEmptyAnswer && !last.alwaysApplies)) && { hasChangedNothing: true }),
      ...(last?.countsZero && { countsZero: true }),
      collision: collisionIn(exchanges),
      rowCount: last?.rowCount,
      writes,
    };
  }
}
