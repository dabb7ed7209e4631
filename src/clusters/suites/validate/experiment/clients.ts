/**
 * Sends the operations of one run and records them in the trace and the ledger. An operation waits for a free connection
 * before it begins, so a slow cluster is not flooded. A connection is a process of the history, and a new one after each
 * unknown outcome.
 */
import { getOrCreate } from '../../../../base/core/index.ts';
import type { Answer, Connection, Driver, Request } from './driver.ts';
import type { Ledger, Write } from './ledger.ts';
import { type Task, wait } from './tasks.ts';
import type { TraceLog } from './trace-log.ts';

/** `pinned`: the connection of the node's pinned client. Otherwise any free one of that kind. */
export type Via = 'ordinary' | 'local' | 'pinned';

export interface Read {
  readonly answered: boolean;
  readonly value: unknown;
  readonly beganMs: number;
  readonly endedMs: number;
}

interface Pool {
  readonly pinned: Connection;
  readonly free: Connection[];
  readonly waiting: ((connection: Connection) => void)[];
  size: number;
}

export class Clients {
  readonly driver: Driver;
  readonly ledger: Ledger;
  /** The nodes that hold data. */
  readonly nodes: readonly string[];
  /** The nodes whose newest read failed. */
  readonly silent = new Set<string | null>();
  /** True while a fault begins or ends. Clients then write only new keys, because the next write of a shared key would hide a loss. */
  inTransition = false;
  readonly #log: TraceLog;
  readonly #pools = { ordinary: new Map<string | null, Pool>(), local: new Map<string | null, Pool>() };
  readonly #processes = new Map<Connection, number>();
  readonly #singleWriterKeys = new Set<number>();
  #nextProcess = 0;
  /** Lower keys belong to earlier runs. */
  readonly #firstKey: number;
  #nextKey: number;

  constructor(driver: Driver, ledger: Ledger, log: TraceLog, nodes: readonly string[], firstKey: number) {
    this.#firstKey = firstKey;
    this.#nextKey = firstKey;
    this.driver = driver;
    this.ledger = ledger;
    this.nodes = nodes;
    this.#log = log;
  }

  newKey(): number {
    return this.#nextKey++;
  }

  /** A key that only one pinned client will write. */
  newSingleWriterKey(): number {
    this.#singleWriterKeys.add(this.#nextKey);
    return this.#nextKey++;
  }

  /** Writes a value that no other write has. */
  *write(node: string | null, key: number, via: Via = 'ordinary'): Task<Write> {
    const connection = yield* this.#acquire(node, via);
    const write = this.ledger.begin(key, connection.node, this.driver.nowMs());
    const { outcome } = yield* this.#send(connection, { f: 'write', key, value: write.value });
    this.ledger.end(write, outcome, this.driver.nowMs());
    this.#release(connection);
    return write;
  }

  *read(node: string | null, key: number, via: Via = 'ordinary'): Task<Read> {
    const connection = yield* this.#acquire(node, via);
    const beganMs = this.driver.nowMs();
    const { outcome, value = null } = yield* this.#send(connection, { f: 'read', key });
    const [answered, endedMs] = [outcome === 'ok', this.driver.nowMs()];
    if (answered && key >= this.#firstKey) this.ledger.seen(value, connection.node, endedMs);
    if (answered) this.silent.delete(node);
    else this.silent.add(node);
    this.#release(connection);
    return { answered, value, beganMs, endedMs };
  }

  /** Writes through one of `nodes` after another until that is acknowledged, beginning with the one that acknowledged last. */
  *writeThroughAny(nodes: readonly string[], key: number): Task<boolean> {
    const last = this.ledger.acknowledged.at(-1)?.node;
    for (const node of nodes.toSorted((a, b) => Number(b === last) - Number(a === last)))
      if (!this.driver.aborted && (yield* this.write(node, key)).outcome === 'ok') return true;
    return false;
  }

  #pool(node: string | null, local: boolean): Pool {
    const pools = local ? this.#pools.local : this.#pools.ordinary;
    return getOrCreate(pools, node, () => ({ pinned: { node, local, number: 0 }, free: [], waiting: [], size: 0 }));
  }

  *#acquire(asked: string | null, via: Via): Task<Connection> {
    const local = via === 'local' && this.driver.hasLocalReads;
    const node = this.driver.placement === 'roaming' && !local ? null : asked;
    const pool = this.#pool(node, local);
    if (via === 'pinned' && node !== null) return pool.pinned;
    if (pool.free.length > 0) return pool.free.pop() as Connection;
    if (pool.size < this.driver.concurrency(node, local)) return { node, local, number: ++pool.size };
    return yield* wait<Connection>((resume) => pool.waiting.push(resume));
  }

  #release(connection: Connection): void {
    if (connection.number === 0) return;
    const { free, waiting } = this.#pool(connection.node, connection.local);
    if (waiting.length === 0) free.push(connection);
    else waiting.shift()?.(connection);
  }

  *#send(connection: Connection, request: Request): Task<Answer> {
    const { f, key, value } = request;
    const { node, local } = connection;
    const process = getOrCreate(this.#processes, connection, () => this.#nextProcess++);
    const kind = local || key < this.#firstKey ? 'local' : this.#singleWriterKeys.has(key) ? 'single-writer' : 'ordinary';
    const asked = { ...(node === null ? {} : { node }), ...(value === undefined ? {} : { value }) };
    this.#log.add({ type: 'op', phase: 'invoke', process, f, key: this.driver.keyName(key), ...asked }, kind);
    const answer = yield* wait<Answer>((resume) => this.driver.send(connection, request, resume));
    const { outcome, code, revision, server } = answer;
    const answered = {
      ...(f === 'read' && outcome === 'ok' ? { value: answer.value ?? null } : {}),
      ...(code === undefined ? {} : { code }),
      ...(revision === undefined ? {} : { revision }),
      ...(node === null && server !== undefined ? { node: server } : {}),
    };
    this.#log.add({ type: 'op', phase: outcome, process, f, ...answered }, kind);
    if (outcome === 'info') this.#processes.delete(connection);
    return answer;
  }
}
