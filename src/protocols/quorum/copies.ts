/**
 * The copies of keys that a server has, and its journal of them. Each record has a number, which travels with the copies. So
 * a tombstone can be collected once all servers have it: older messages are known by their numbers and refused.
 */
import type { Token } from '../../base/core/index.ts';
import { type Journal, saveRecord } from '../../base/ordering/index.ts';
import { digestOf, noCopy } from './copy.ts';
import type { Held, QuorumOut, QuorumRecord, Stamps } from './message.ts';

interface Kept extends Held {
  /** The record that brings it to the disk. */
  readonly saved: Token;
  /** The servers that have the same, with the number of their newest record at that time. */
  same: { [server: string]: number };
  /** Whether it is in `open`. */
  listed: boolean;
}

export interface Copies extends Journal {
  kept: { [key: string]: Kept };
  /** The keys that other servers may not have yet. */
  open: string[];
  /** The number of the newest record, over all starts. */
  stamp: number;
  /** Copies with lower numbers are from before a tombstone that was collected. */
  oldest: { [server: string]: number };
}

export function restore(copies: Copies, records: readonly QuorumRecord[]): void {
  for (const record of records) {
    copies.stamp = record.stamp;
    for (const held of record.held) copies.kept[held.key] = { ...held, saved: 0, same: {}, listed: true };
    forget(copies, record.dropped, record.oldest);
  }
  copies.open = Object.keys(copies.kept);
}

export function keep(copies: Copies, held: Held, out: QuorumOut): void {
  const { key, copy } = held;
  const known = copies.kept[key];
  if (digestOf(copy) === digestOf(known?.copy ?? noCopy)) return;
  // A record with everything, which may follow at once, has this copy too.
  copies.kept[key] = { ...held, saved: copies.token + 1, same: {}, listed: true };
  if (known?.listed !== true) copies.open.push(key);
  save(copies, { held: [held], dropped: [], oldest: {} }, out);
}

/** `oldest`: older copies of these servers are refused from then on. */
export function drop(copies: Copies, key: string, oldest: Stamps, out: QuorumOut): void {
  forget(copies, [key], oldest);
  save(copies, { held: [], dropped: [key], oldest }, out);
}

function forget(copies: Copies, keys: readonly string[], oldest: Stamps): void {
  for (const key of keys) delete copies.kept[key];
  for (const [server, stamp] of Object.entries(oldest)) copies.oldest[server] = Math.max(stamp, copies.oldest[server] ?? 0);
}

function save(copies: Copies, change: Omit<QuorumRecord, 'stamp'>, out: QuorumOut): void {
  saveRecord(copies, { ...change, stamp: ++copies.stamp }, () => everything(copies), out);
}

function everything({ kept, oldest, stamp }: Copies): { readonly record: QuorumRecord; readonly size: number } {
  const held = Object.values(kept).map(({ key, copy, actor }) => ({ key, copy, actor }));
  return { record: { held, dropped: [], oldest: { ...oldest }, stamp }, size: held.length };
}
