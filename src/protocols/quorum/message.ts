/** The messages and journal records of the store. */
import { type Effects, type NodeId, type Schema, schema } from '../../base/core/index.ts';
import { type Copy, copySchema } from './copy.ts';

/** By server, a number of one of its records. */
export type Stamps = { readonly [server: string]: number };
type Digests = { readonly [key: string]: string };

/** `task`: the request that it belongs to, or nothing. `stamp`: the newest record of the sender. */
export type QuorumMessage =
  | { readonly type: 'find'; readonly task: string; readonly key: string }
  | { readonly type: 'found'; readonly task: string; readonly copy: Copy }
  | { readonly type: 'store'; readonly task: string; readonly key: string; readonly copy: Copy; readonly stamp: number }
  /** `digest`: of the copy that the sender has after that. */
  | { readonly type: 'stored'; readonly task: string; readonly key: string; readonly digest: string; readonly stamp: number }
  /** Asks whether the receiver has the same copy. */
  | { readonly type: 'compare'; readonly digests: Digests }
  | { readonly type: 'compared'; readonly digests: Digests; readonly stamp: number }
  /** Read repair: the copies of these servers are behind the receiver's. */
  | { readonly type: 'repair'; readonly key: string; readonly servers: readonly NodeId[] }
  /** All servers have this tombstone. */
  | { readonly type: 'collect'; readonly key: string; readonly digest: string; readonly stamps: Stamps };

/** `actor`: in whose name this server writes the key, or nothing. */
export interface Held {
  readonly key: string;
  readonly copy: Copy;
  readonly actor: string;
}

/** One change, or everything. */
export interface QuorumRecord {
  readonly held: readonly Held[];
  readonly dropped: readonly string[];
  readonly oldest: Stamps;
  /** The number of the record, over all starts. */
  readonly stamp: number;
}

export type QuorumOut = Effects<QuorumMessage, QuorumRecord, never>;

const { text, uint } = schema;
const stamps = schema.value as Schema<Stamps>;
const digests = schema.value as Schema<Digests>;
const held = schema.struct<Held>({ key: text, copy: copySchema, actor: text });

export const quorumMessages: Schema<QuorumMessage> = schema.union<QuorumMessage>({
  find: schema.struct({ task: text, key: text }),
  found: schema.struct({ task: text, copy: copySchema }),
  store: schema.struct({ task: text, key: text, copy: copySchema, stamp: uint }),
  stored: schema.struct({ task: text, key: text, digest: text, stamp: uint }),
  compare: schema.struct({ digests }),
  compared: schema.struct({ digests, stamp: uint }),
  repair: schema.struct({ key: text, servers: schema.list(uint) }),
  collect: schema.struct({ key: text, digest: text, stamps }),
});

export const quorumRecords: Schema<QuorumRecord> = schema.struct({
  held: schema.list(held),
  dropped: schema.list(text),
  oldest: stamps,
  stamp: uint,
});
