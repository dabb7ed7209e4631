/** The journal of a Multi-Paxos node. Each record holds what has changed since the one before. */
import { type Schema, schema } from '../../base/core/index.ts';
import type { Ballot } from './ballot.ts';
import { type Entry, entriesSchema, type Snapshot, snapshotSchema } from './message.ts';

export interface PaxosRecord {
  /** The highest promised ballot. */
  readonly promised: Ballot;
  /** The last slot known to be chosen when the record was written. It may have grown since. */
  readonly commit: number;
  /** The accepted or learned values. Each replaces the value of its slot. */
  readonly entries: readonly Entry[];
  /** The snapshot of a checkpoint. A record with a snapshot is complete and replaces all older records. */
  readonly snapshot: Snapshot | null;
  /** In checkpoints: slots up to this one are trimmed. */
  readonly base: number;
}

export const recordSchema: Schema<PaxosRecord> = schema.struct<PaxosRecord>({
  promised: schema.uint,
  commit: schema.uint,
  entries: entriesSchema,
  snapshot: schema.optional(snapshotSchema),
  base: schema.uint,
});
