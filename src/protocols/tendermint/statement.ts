/**
 * The statements that a validator signs: proposals, prevotes and precommits. Two different statements of one signer for
 * the same height, round and type are evidence against it (Buchman, Kwon, Milosevic 2018; CometBFT's
 * DuplicateVoteEvidence).
 */
import { getOrCreate, type NodeId, type Schema, schema, type Value } from '../../base/core/index.ts';
import type { ValidatorSet } from './validators.ts';

export type StatementType = 'proposal' | 'prevote' | 'precommit';
export type VoteType = 'prevote' | 'precommit';

export interface Statement {
  readonly type: StatementType;
  readonly height: number;
  /** The round, from 0. */
  readonly round: number;
  /** The id of a block. Null is nil, for votes only. */
  readonly value: string | null;
  /** Proposals: the round in which the proposer saw a polka for the value, or -1. Votes: -1. */
  readonly validRound: number;
  readonly signer: NodeId;
  /** The signature of `contentOf`. Null if the link identifies the signer. */
  readonly signature: Value;
}

export interface Evidence {
  readonly first: Statement;
  readonly second: Statement;
}

/** Messages with longer lists are not read. */
export const MOST_LISTED = 10_000;

/** The id of a block, or null. */
export const valueId: Schema<string | null> = schema.optional(schema.text);

export const statementSchema: Schema<Statement> = schema.struct<Statement>({
  type: schema.oneOf('proposal', 'prevote', 'precommit'),
  height: schema.uint,
  round: schema.uint,
  value: valueId,
  validRound: schema.int,
  signer: schema.uint,
  signature: schema.value,
});

export const statementsSchema: Schema<readonly Statement[]> = schema.list(statementSchema);
export const evidenceSchema: Schema<Evidence> = schema.struct<Evidence>({ first: statementSchema, second: statementSchema });

const contents = new WeakMap<Statement, Value>();

const freshContent = ({ type, height, round, value, validRound }: Statement): Value => ({ height, round, type, validRound, value });

/**
 * The signed content: the whole statement except the signature. The signer is identified by its key. The content is made
 * once for each statement, because every reader needs it.
 */
export function contentOf(statement: Statement): Value {
  if (statement.signature === null) return freshContent(statement);
  return getOrCreate(contents, statement, () => freshContent(statement));
}

/** Returns the same statement with a signature. `content` is the signed content. */
export function withSignature(statement: Statement, signature: Value, content: Value): Statement {
  const signed = { ...statement, signature };
  contents.set(signed, content);
  return signed;
}

/** Returns whether two statements say the same, whatever their signatures. */
export function saysSame(a: Statement, b: Statement): boolean {
  return (
    a.type === b.type &&
    a.height === b.height &&
    a.round === b.round &&
    a.value === b.value &&
    a.validRound === b.validRound &&
    a.signer === b.signer
  );
}

/** Returns whether no honest validator makes both statements, whatever happens to it. Signatures are not checked. */
export function conflict({ first, second }: Evidence): boolean {
  return (
    first.signer === second.signer &&
    first.type === second.type &&
    first.height === second.height &&
    first.round === second.round &&
    (first.value !== second.value || first.validRound !== second.validRound)
  );
}

/** The name of an offence. It is the same for every pair of statements that proves the offence. */
export const offence = ({ first }: Evidence): string => `${first.signer}/${first.height}/${first.round}/${first.type}`;

/** Returns whether a vote or proposal is well-formed, whoever sent it. */
export function isWellFormed(statement: Statement, validators: ValidatorSet): boolean {
  const { type, height, round, value, validRound, signer } = statement;
  if (height < 1 || !validators.members.some(({ id }) => id === signer)) return false;
  if (value !== null && value.length !== 64) return false;
  return type === 'proposal' ? value !== null && validRound >= -1 && validRound < round : validRound === -1;
}

export const renderStatement = ({ type, height, round, value, validRound, signer }: Statement): string =>
  `${type} h${height} r${round}${validRound >= 0 ? ` valid r${validRound}` : ''} ${value === null ? 'nil' : value.slice(0, 6)} of n${signer}`;
