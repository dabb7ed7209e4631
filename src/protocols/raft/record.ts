/** The journal of a Raft node. Each record holds what has changed since the one before. */
import { type Schema, schema } from '../../base/core/index.ts';
import { type Entry, entriesSchema, type Snapshot, snapshotSchema } from './message.ts';

export interface RaftRecord {
  readonly term: number;
  /** The candidate that got the vote in `term`. 0: none. */
  readonly vote: number;
  /** The highest index known to be committed when the record was written. It may have grown since. */
  readonly commit: number;
  /** The index of the first of `entries`. The entries replace all entries from this index on. */
  readonly first: number;
  readonly entries: readonly Entry[];
  /** The snapshot of a checkpoint. A record with a snapshot is complete and replaces all older records. */
  readonly snapshot: Snapshot | null;
  /** The term at `first - 1`. Only checkpoints need it. */
  readonly baseTerm: number;
}

export const recordSchema: Schema<RaftRecord> = schema.struct<RaftRecord>({
  term: schema.uint,
  vote: schema.uint,
  commit: schema.uint,
  first: schema.uint,
  entries: entriesSchema,
  snapshot: schema.optional(snapshotSchema),
  baseTerm: schema.uint,
});
