/**
 * The vote keeper: a node's knowledge of one round. If a validator says two things, it counts in the tallies of both
 * (the paper's log of all messages). Its second statement takes up room only if other validators say the same.
 */
import type { NodeId, Writer } from '../../base/core/index.ts';
import { type Block, blockSchema } from './block.ts';
import { type Statement, statementSchema, type VoteType } from './statement.ts';

export interface Proposed {
  readonly statement: Statement;
  readonly block: Block;
}

/** Votes for one value, in the order of arrival. */
interface Tally {
  readonly value: string | null;
  readonly votes: Statement[];
}

const nobody: readonly Statement[] = [];

export class RoundLog {
  readonly round: number;
  // Read them as you like; `add`, `propose` and `forget` change them, and what is kept beside them.
  readonly #proposals: Proposed[] = [];
  readonly #prevotes: Statement[] = [];
  readonly #precommits: Statement[] = [];
  /** Not state: they follow from the votes. */
  readonly #tallies = { prevote: [] as Tally[], precommit: [] as Tally[] };
  /** Not state: they follow from the votes. */
  #signers: readonly NodeId[] | null = null;
  /** Upon-rules that fire "for the first time": lines 34, 47; 36 by value. */
  prevoteTimed = false;
  precommitTimed = false;
  readonly polkas: string[] = [];

  constructor(round: number) {
    this.round = round;
  }

  get proposals(): readonly Proposed[] {
    return this.#proposals;
  }

  get prevotes(): readonly Statement[] {
    return this.#prevotes;
  }

  get precommits(): readonly Statement[] {
    return this.#precommits;
  }

  votes(type: VoteType): readonly Statement[] {
    return type === 'prevote' ? this.#prevotes : this.#precommits;
  }

  /** The votes for `value` among `votes(type)`. The list grows with new votes, so callers that keep it must copy it. */
  votesFor(type: VoteType, value: string | null): readonly Statement[] {
    const tallies = this.#tallies[type];
    for (let i = 0; i < tallies.length; i++) if ((tallies[i] as Tally).value === value) return (tallies[i] as Tally).votes;
    return nobody;
  }

  /** The tallies of all values, in the order in which the values first appeared. */
  tallies(type: VoteType): readonly Tally[] {
    return this.#tallies[type];
  }

  proposalOf(value: string): Proposed | null {
    for (const proposed of this.#proposals) if (proposed.statement.value === value) return proposed;
    return null;
  }

  /** The first statement of this type by `signer`. Null: there is none yet. */
  firstOf(type: Statement['type'], signer: NodeId): Statement | null {
    if (type === 'proposal') {
      for (const { statement } of this.#proposals) if (statement.signer === signer) return statement;
    } else for (const vote of this.votes(type)) if (vote.signer === signer) return vote;
    return null;
  }

  /** All validators with a statement in this round. */
  signers(): readonly NodeId[] {
    if (this.#signers !== null) return this.#signers;
    const all = new Set<NodeId>();
    for (const { statement } of this.#proposals) all.add(statement.signer);
    for (const { signer } of this.#prevotes) all.add(signer);
    for (const { signer } of this.#precommits) all.add(signer);
    this.#signers = [...all];
    return this.#signers;
  }

  /** The number of statements known of this round. */
  get size(): number {
    return this.#proposals.length + this.#prevotes.length + this.#precommits.length;
  }

  isEmpty(): boolean {
    return this.size === 0;
  }

  propose(proposed: Proposed): void {
    this.#proposals.push(proposed);
    this.#signers = null;
  }

  /** Adds a vote. `type` is the type of `vote`, which is no proposal. */
  add(type: VoteType, vote: Statement): void {
    (type === 'prevote' ? this.#prevotes : this.#precommits).push(vote);
    count(this.#tallies[type], vote);
    this.#signers = null;
  }

  /** Drops the statements of `signer`, because it makes statements for too many rounds. */
  forget(signer: NodeId): void {
    for (const [list, tallies] of [
      [this.#prevotes, this.#tallies.prevote],
      [this.#precommits, this.#tallies.precommit],
    ] as const) {
      remove(list, (vote) => vote.signer === signer);
      tallies.length = 0;
      for (const vote of list) count(tallies, vote);
    }
    remove(this.#proposals, ({ statement }) => statement.signer === signer);
    this.#signers = null;
  }

  clone(): RoundLog {
    const copy = new RoundLog(this.round);
    for (const proposed of this.#proposals) copy.propose(proposed);
    for (const vote of this.#prevotes) copy.add('prevote', vote);
    for (const vote of this.#precommits) copy.add('precommit', vote);
    copy.prevoteTimed = this.prevoteTimed;
    copy.precommitTimed = this.precommitTimed;
    copy.polkas.push(...this.polkas);
    return copy;
  }

  /** Encodes the log in an order of its own, because the order of arrival matters only among the votes of one signer. */
  encode(w: Writer): void {
    w.uint(this.round);
    w.bool(this.prevoteTimed);
    w.bool(this.precommitTimed);
    w.uint(this.polkas.length);
    for (const value of [...this.polkas].sort()) w.text(value);
    w.uint(this.proposals.length);
    for (const { statement, block } of this.proposals) {
      statementSchema.write(w, statement);
      blockSchema.write(w, block);
    }
    for (const list of [this.prevotes, this.precommits]) {
      w.uint(list.length);
      for (const vote of [...list].sort((a, b) => a.signer - b.signer)) statementSchema.write(w, vote);
    }
  }
}

function count(tallies: Tally[], vote: Statement): void {
  for (const tally of tallies) {
    if (tally.value !== vote.value) continue;
    tally.votes.push(vote);
    return;
  }
  tallies.push({ value: vote.value, votes: [vote] });
}

function remove<T>(list: T[], goes: (item: T) => boolean): void {
  for (let i = list.length - 1; i >= 0; i--) if (goes(list[i] as T)) list.splice(i, 1);
}
