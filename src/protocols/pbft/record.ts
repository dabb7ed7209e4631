/** The journal of a PBFT replica. It holds everything that a replica has told others and must not forget. */
import { type NodeId, type Schema, schema, type Value } from '../../base/core/index.ts';
import { type Batch, batchSchema, type Digest, digestSchema } from './batch.ts';
import {
  type Certified,
  type NewView,
  newViewSchema,
  type StableProof,
  stableProofSchema,
  type ViewChange,
  viewChangeSchema,
} from './view-change.ts';

/** A checkpoint that is not yet stable. */
export interface TakenCheckpoint {
  readonly seq: number;
  readonly digest: Digest;
  readonly snapshot: Value;
}

/** A new key of `node`, and its proof: a signature with the previous key. */
export interface KeyAnnouncement {
  readonly node: NodeId;
  readonly number: number;
  readonly key: Value;
  readonly proof: Value;
}

/** A replica's knowledge about one sequence number. */
export interface SlotRecord {
  readonly seq: number;
  /** The view in which the replica last accepted a batch, plus 1. 0: it accepted none. */
  readonly accepted: number;
  readonly digest: Digest;
  /** The batch was also prepared in that view. */
  readonly isPrepared: boolean;
  readonly prepared: Certified | null;
  readonly prePrepared: readonly Certified[];
  readonly committed: Digest | null;
  readonly batches: readonly Batch[];
}

export type PbftRecord =
  /** The replica accepted a pre-prepare. Written before it sends the prepare (or, on the primary, the pre-prepare itself). */
  | { readonly type: 'accepted'; readonly view: number; readonly seq: number; readonly digest: Digest; readonly batch: Batch }
  /** A batch is prepared. Written before the commit is sent. */
  | { readonly type: 'prepared'; readonly view: number; readonly seq: number; readonly digest: Digest }
  /** f + 1 other replicas say that they have committed the batch. Written before it is executed. */
  | { readonly type: 'committed'; readonly seq: number; readonly digest: Digest; readonly batch: Batch }
  /** The state after `seq`. Written before the checkpoint message is sent. */
  | { readonly type: 'taken'; readonly checkpoint: TakenCheckpoint }
  /** The replica leaves the old view for good. Written before it tells the others. The record is unsigned. */
  | { readonly type: 'viewChange'; readonly change: ViewChange }
  | { readonly type: 'newView'; readonly newView: NewView }
  /** A key was announced. Written before others, or the host, are told. */
  | { readonly type: 'key'; readonly announcement: KeyAnnouncement }
  /** A checkpoint is stable. This record replaces all older ones. */
  | {
      readonly type: 'stable';
      readonly proof: StableProof;
      readonly snapshot: Value;
      readonly view: number;
      readonly active: boolean;
      readonly viewChange: ViewChange | null;
      readonly newView: NewView | null;
      readonly taken: readonly TakenCheckpoint[];
      readonly slots: readonly SlotRecord[];
      /** The newest few keys of each replica, ascending by node and number. */
      readonly keys: readonly KeyAnnouncement[];
    };

const certified: Schema<Certified> = schema.struct<Certified>({ seq: schema.uint, digest: digestSchema, view: schema.uint });

const takenSchema: Schema<TakenCheckpoint> = schema.struct<TakenCheckpoint>({
  seq: schema.uint,
  digest: digestSchema,
  snapshot: schema.value,
});

const keySchema: Schema<KeyAnnouncement> = schema.struct<KeyAnnouncement>({
  node: schema.uint,
  number: schema.uint,
  key: schema.value,
  proof: schema.value,
});

const slotSchema: Schema<SlotRecord> = schema.struct<SlotRecord>({
  seq: schema.uint,
  accepted: schema.uint,
  digest: digestSchema,
  isPrepared: schema.bool,
  prepared: schema.optional(certified),
  prePrepared: schema.list(certified),
  committed: schema.optional(digestSchema),
  batches: schema.list(batchSchema),
});

export const recordSchema: Schema<PbftRecord> = schema.union<PbftRecord>({
  accepted: schema.struct({ view: schema.uint, seq: schema.uint, digest: digestSchema, batch: batchSchema }),
  prepared: schema.struct({ view: schema.uint, seq: schema.uint, digest: digestSchema }),
  committed: schema.struct({ seq: schema.uint, digest: digestSchema, batch: batchSchema }),
  taken: schema.struct({ checkpoint: takenSchema }),
  viewChange: schema.struct({ change: viewChangeSchema }),
  newView: schema.struct({ newView: newViewSchema }),
  key: schema.struct({ announcement: keySchema }),
  stable: schema.struct({
    proof: stableProofSchema,
    snapshot: schema.value,
    view: schema.uint,
    active: schema.bool,
    viewChange: schema.optional(viewChangeSchema),
    newView: schema.optional(newViewSchema),
    taken: schema.list(takenSchema),
    slots: schema.list(slotSchema),
    keys: schema.list(keySchema),
  }),
});
