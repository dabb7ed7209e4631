/**
 * What an event store needs of a database. An engine keeps events, and documents (JSON) by collection and name:
 * checkpoints, snapshots and what projections derive. Everything else is written once, on top of this interface.
 */
import type { Event, Filter, Recorded, Span } from './event.ts';

export interface Reader {
  /** The first matching events, in order. Fewer than `limit` mean that there are no more. */
  read(filter: Filter, span: Span, limit: number): Promise<readonly Recorded[]>;
  /** The number of events in a stream. */
  version(stream: string): Promise<number>;
  /** The position of the last event in the order of reading; 0 without events. */
  head(): Promise<number>;
  document(collection: string, name: string): Promise<unknown>;
  /** Documents in the order of their names, which come after `after`. */
  documents(collection: string, after: string, limit: number): Promise<readonly (readonly [name: string, document: unknown])[]>;
}

/** What one transaction reads and writes. */
export interface Transaction extends Reader {
  /** Appends events after `version`, which must be the current version of the stream. */
  append(stream: string, version: number, events: readonly Event[]): Promise<readonly Recorded[]>;
  /** Writes a document; `undefined` removes it. */
  put(collection: string, name: string, document: unknown): Promise<void>;
  /** Removes a collection. */
  clear(collection: string): Promise<void>;
}

export interface Engine extends Reader {
  /**
   * Stores all writes of `work` or none. `work` may run again after a conflict. With `alone`, no other writer appends in the
   * meantime, and `work` sees all events.
   */
  transact<T>(work: (transaction: Transaction) => Promise<T>, alone?: boolean): Promise<T>;
  /** Tries to take the lock `name`. At most one process holds it, until it releases the lock or ends. */
  claim(name: string): Promise<boolean>;
  release(name: string): Promise<void>;
  /** Calls back after any process has appended events, and sometimes without new events. Returns a function that stops the calls. */
  onEvents(listener: () => void): () => void;
  close(): Promise<void>;
}
