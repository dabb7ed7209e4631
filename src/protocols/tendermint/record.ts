/**
 * The journal of a Tendermint node. It is the write-ahead log of what the node is about to sign, so a restarted node
 * never signs two different votes. It also holds the polkas on which the node locked, the reason for its round, decided
 * blocks, and snapshots.
 */
import { type Schema, schema } from '../../base/core/index.ts';
import { type Block, blockSchema, type Snapshot, snapshotSchema } from './block.ts';
import { type Decided, decidedSchema, type ProvedSnapshot, provedSnapshotSchema } from './message.ts';
import type { Proposed } from './round-log.ts';
import { type Statement, statementSchema, statementsSchema } from './statement.ts';

/** The node is about to sign this statement. `block` belongs to its own proposals. */
export interface SignsRecord {
  readonly type: 'signs';
  readonly statement: Statement;
  readonly block: Block | null;
}
/** The first polka for this block in this round. `votes` prove it to others, even after its voters have left. */
export interface PolkaRecord {
  readonly type: 'polka';
  readonly height: number;
  readonly round: number;
  readonly block: Block;
  readonly votes: readonly Statement[];
}
/**
 * The node enters a later round. The reason is `votes` (2f+1 precommits of the round before), or f+1 validators in the
 * later round, perhaps with its proposer. A restarted node sends them to the others. The original voters may be gone,
 * and without these votes no node could follow it.
 */
export interface RoundRecord {
  readonly type: 'round';
  readonly height: number;
  readonly round: number;
  readonly proposal: Proposed | null;
  readonly votes: readonly Statement[];
}
export interface DecidedRecord extends Decided {
  readonly type: 'decided';
}
/**
 * A checkpoint, which replaces all older records. Its newest snapshot is not proved yet. The record therefore also holds
 * what others may need to get this far: the newest snapshot that can be proved, and the blocks since.
 */
export interface SnapshotRecord {
  readonly type: 'snapshot';
  readonly snapshot: Snapshot;
  readonly served: ProvedSnapshot | null;
  readonly blocks: readonly Decided[];
}

export type TendermintRecord = SignsRecord | PolkaRecord | RoundRecord | DecidedRecord | SnapshotRecord;

export const recordSchema: Schema<TendermintRecord> = schema.union<TendermintRecord>({
  signs: schema.struct({ statement: statementSchema, block: schema.optional(blockSchema) }),
  polka: schema.struct({ height: schema.uint, round: schema.uint, block: blockSchema, votes: statementsSchema }),
  round: schema.struct({
    height: schema.uint,
    round: schema.uint,
    proposal: schema.optional(schema.struct<Proposed>({ statement: statementSchema, block: blockSchema })),
    votes: statementsSchema,
  }),
  decided: decidedSchema,
  snapshot: schema.struct({
    snapshot: snapshotSchema,
    served: schema.optional(provedSnapshotSchema),
    blocks: schema.list(decidedSchema),
  }),
});
