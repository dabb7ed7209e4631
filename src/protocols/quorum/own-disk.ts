/**
 * What the stores of this module share. A server is one of the replicas itself: what it tells itself costs no message, but
 * waits for its disk like any other answer. From time to time one record with everything replaces the journal.
 */
import type { Token } from '../../base/core/index.ts';
import type { Journal } from '../../base/ordering/index.ts';

export interface OwnDisk<M> extends Journal {
  /** The newest record on disk. */
  durable: Token;
  /** What this server tells itself once its disk has the record. */
  toSelf: { after: Token; message: M }[];
}

/** The journal has at least `limit` records before one with everything replaces them. */
export const emptyDisk = (limit = 1000): OwnDisk<never> => ({ token: 0, durable: 0, toSelf: [], written: 0, limit });

/** This server receives its own `message` once the record `after` is on disk. */
export function tellSelf<M>(disk: OwnDisk<M>, message: M, after: Token, receive: () => void): void {
  if (after <= disk.durable) receive();
  else disk.toSelf.push({ after, message });
}

/** The disk has the record `token`: this server receives what waited for it. */
export function persisted<M>(disk: OwnDisk<M>, token: Token, receive: (message: M) => void): void {
  disk.durable = token;
  const ready = disk.toSelf.filter(({ after }) => after <= token);
  disk.toSelf = disk.toSelf.filter(({ after }) => after > token);
  for (const { message } of ready) receive(message);
}
