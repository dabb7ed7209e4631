/** The messages between Tendermint nodes. Statements carry their signature, so any node may relay them. */
import { type Schema, schema } from '../../base/core/index.ts';
import {
  type Block,
  blockSchema,
  type ChainState,
  chainSchema,
  commandsSchema,
  type SignedCommand,
  type Snapshot,
  snapshotSchema,
} from './block.ts';
import { type Evidence, evidenceSchema, renderStatement, type Statement, statementSchema, statementsSchema, valueId } from './statement.ts';

/** The maximum number of commands in one message. */
export const MOST_SHARED = 64;

/** A proposal with its block. */
export interface ProposalMessage {
  readonly type: 'proposal';
  readonly statement: Statement;
  readonly block: Block;
}
export interface VoteMessage {
  readonly type: 'vote';
  readonly statement: Statement;
}
/** The votes of one round, as far as the sender knows them. */
export interface VoteSet {
  readonly round: number;
  readonly type: 'prevote' | 'precommit';
  readonly value: string | null;
  readonly voters: readonly number[];
}
/** The sender's position and what it has. Nodes that know more send what it lacks. */
export interface StatusMessage {
  readonly type: 'status';
  /** The height that the sender has not decided yet. */
  readonly height: number;
  /** The round. -1 while the sender waits for something to agree on. */
  readonly round: number;
  /** The rounds whose proposal the sender has. */
  readonly proposals: readonly number[];
  readonly votes: readonly VoteSet[];
}
/** A decided block, with the precommits that decided it. */
export interface Decided {
  readonly block: Block;
  readonly certificate: readonly Statement[];
}
/** Value sync. */
export interface DecidedMessage extends Decided {
  readonly type: 'decided';
}
/** A snapshot, and a decided block whose context vouches for it. */
export interface ProvedSnapshot extends Decided {
  readonly snapshot: Snapshot;
  /** The chain state that `block` extends. */
  readonly chain: ChainState;
}
/** State sync, for a node that is too far behind. */
export interface SnapshotMessage extends ProvedSnapshot {
  readonly type: 'snapshot';
}
export interface CommandsMessage {
  readonly type: 'commands';
  readonly commands: readonly SignedCommand[];
}
export interface EvidenceMessage {
  readonly type: 'evidence';
  readonly evidence: Evidence;
}

export type TendermintMessage =
  | ProposalMessage
  | VoteMessage
  | StatusMessage
  | DecidedMessage
  | SnapshotMessage
  | CommandsMessage
  | EvidenceMessage;

const voteSetSchema: Schema<VoteSet> = schema.struct<VoteSet>({
  round: schema.uint,
  type: schema.oneOf('prevote', 'precommit'),
  value: valueId,
  voters: schema.list(schema.uint),
});

export const decidedSchema: Schema<Decided> = schema.struct<Decided>({ block: blockSchema, certificate: statementsSchema });
export const provedSnapshotSchema: Schema<ProvedSnapshot> = schema.struct<ProvedSnapshot>({
  snapshot: snapshotSchema,
  chain: chainSchema,
  block: blockSchema,
  certificate: statementsSchema,
});

const union: Schema<TendermintMessage> = schema.union<TendermintMessage>({
  proposal: schema.struct({ statement: statementSchema, block: blockSchema }),
  vote: schema.struct({ statement: statementSchema }),
  status: schema.struct({
    height: schema.uint,
    round: schema.int,
    proposals: schema.list(schema.uint),
    votes: schema.list(voteSetSchema),
  }),
  decided: decidedSchema,
  snapshot: provedSnapshotSchema,
  commands: schema.struct({ commands: commandsSchema }),
  evidence: schema.struct({ evidence: evidenceSchema }),
});

export const messageSchema: Schema<TendermintMessage> = { ...union, render: renderMessage };

/** The message as one line of text, for example `prevote h3 r0 nil of n2`. */
export function renderMessage(m: TendermintMessage): string {
  switch (m.type) {
    case 'proposal':
      return `${renderStatement(m.statement)} [${m.block.commands.map(({ op }) => schema.renderValue(op)).join(' ')}]`;
    case 'vote':
      return renderStatement(m.statement);
    case 'status':
      return `status h${m.height} r${m.round} proposals ${m.proposals.join(',') || '-'} votes ${m.votes.map(({ round, type, voters }) => `${type} r${round} of ${voters.join('+')}`).join(', ') || '-'}`;
    case 'decided':
      return `decided h${m.block.height}, ${m.certificate.length} precommits`;
    case 'snapshot':
      return `snapshot h${m.snapshot.app.height} position ${m.snapshot.app.position}, proved by h${m.block.height}`;
    case 'commands':
      return `commands ${m.commands.map(({ session, id, op }) => `${session}/${id} ${schema.renderValue(op)}`).join(', ')}`;
    case 'evidence':
      return `evidence ${renderStatement(m.evidence.first)} and ${renderStatement(m.evidence.second)}`;
  }
}
