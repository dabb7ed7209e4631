/**
 * What the built-in engines can do beyond the public `Engine` interface. A user's own engine has none of it, so the store
 * has a fallback for each.
 */
import type { Engine, Reader, Transaction } from './engine.ts';
import type { CallerTransaction, Event, Filter, Recorded } from './event.ts';

/** What a transaction is going to append, and what it depends on. */
export interface WriteScope {
  readonly stream: string;
  readonly events: readonly Event[];
  readonly id: string | undefined;
  /** No other writer may append events that match it. */
  readonly reads: Filter | undefined;
  /** No other writer may append at all. */
  readonly alone: boolean;
  readonly caller: CallerTransaction | undefined;
}

export interface SimpleAppend {
  readonly stream: string;
  readonly events: readonly Event[];
  readonly expectedVersion: number | undefined;
  readonly id: string | undefined;
  readonly digest: string | undefined;
}

/** The whole store at one moment. */
export interface View extends Reader {
  /** Throws LC_STORE if the store has recorded more events than the `count` that were read. */
  checkComplete(count: number): Promise<void>;
  close(): Promise<void>;
}

/** A claim that can be lost while its process lives. */
export interface HeldClaim {
  /** Aborted when another process has the claim, or may get it. */
  readonly signal: AbortSignal;
  isHeld(reader: Pick<Reader, 'document'>): Promise<boolean>;
}

export interface EngineCapabilities {
  /** Appends in one round trip. Null: nothing was written, because of the expected version or the id. */
  appendAtOnce(append: SimpleAppend): Promise<readonly Recorded[] | null>;
  /** Like `transact`, but it excludes only the writers that the scope conflicts with. */
  write<T>(scope: WriteScope, work: (transaction: Transaction) => Promise<T>): Promise<T>;
  /** Like `transact`, for work that reads no new events and never waits for the application. The server ends it if this process goes silent. */
  transactBriefly<T>(work: (transaction: Transaction) => Promise<T>): Promise<T>;
  /** The number of committed events after a position, up to `limit`. */
  countAfter(position: number, limit: number): Promise<number>;
  /** The highest position, which need not be the last one in the order of reading. */
  highestPosition(): Promise<number>;
  /** Identifies the history up to a position, in hexadecimal digits. For engines whose history can be replaced while they are open. */
  fingerprint(position: number): Promise<string>;
  /** The events that exist at these positions, for the same engines. */
  eventsAt(positions: readonly number[]): Promise<readonly Recorded[]>;
  /** Of a claim that this process has taken. */
  heldClaim(name: string): HeldClaim;
  view(): Promise<View>;
}

export interface TransactionCapabilities extends Pick<EngineCapabilities, 'fingerprint'> {
  /** Waits for other transactions that have locked this name. */
  lock(name: string): Promise<void>;
  tryLock(name: string): Promise<boolean>;
  /** Makes the commit wait until this document is as durable as a new one would be. */
  confirm(collection: string, name: string): Promise<void>;
  /** The events that violate a condition. */
  readSince(filter: Filter, after: number, limit: number): Promise<readonly Recorded[]>;
}

/** A transaction that imports events. */
export interface Restoring {
  /** The highest position that was ever used. */
  lastUsedPosition(): Promise<number>;
  /** The highest position of an event below this one, or 0. */
  positionBefore(position: number): Promise<number>;
  /** Stores events with the given positions, versions and times. */
  restore(events: readonly Recorded[]): Promise<void>;
  /** Completes the import. Returns false if the events will be read in the order of their positions, not in the given one. */
  finishRestore(): Promise<boolean>;
}

export const capabilitiesOf = (engine: Engine): Partial<EngineCapabilities> => engine as Partial<EngineCapabilities>;

export const transactBriefly = <T>(engine: Engine, work: (transaction: Transaction) => Promise<T>): Promise<T> =>
  capabilitiesOf(engine).transactBriefly?.(work) ?? engine.transact(work);

export const extrasOf = (transaction: Transaction): Partial<TransactionCapabilities> => transaction as Partial<TransactionCapabilities>;
