/**
 * The statements of honest validators, from the write-ahead logs on their disks. Every count of an honest node can be
 * checked against them. Byzantine validators may have said anything. The voting powers are computed from the decided
 * blocks by the rule of the specification, not by the nodes' code.
 */
import { getOrCreate, type NodeId } from '../../../base/core/index.ts';
import {
  type Block,
  changed,
  firstSet,
  isQuorum,
  type PowerChange,
  powerChanges,
  proposerOf,
  rotated,
  type Statement,
  type StatementType,
  totalPower,
  type ValidatorSet,
  type VoteType,
} from '../index.ts';

/** The newest lock of a validator at a height: its last precommit for a value. */
export interface Lock {
  readonly round: number;
  readonly value: string;
}

const kinds: readonly StatementType[] = ['proposal', 'prevote', 'precommit'];

/** The statements at one height, by signer. Each node has a small number. */
interface Height {
  /** By round and type (`round * 3 + place of the type`). */
  readonly said: Map<number, (Statement | undefined)[]>;
  readonly locks: (Lock | undefined)[];
  /** The highest round in which each validator has made a statement. */
  readonly rounds: (number | undefined)[];
}

const place = (round: number, type: StatementType): number => round * kinds.length + kinds.indexOf(type);

export class Testimony {
  readonly #heights = new Map<number, Height>();
  /** By height. */
  readonly #sets = new Map<number, ValidatorSet>();
  readonly #lies: (id: NodeId) => boolean;
  readonly #isServer: (id: NodeId) => boolean;

  constructor(powers: readonly PowerChange[], lies: (id: NodeId) => boolean, isServer: (id: NodeId) => boolean) {
    const first = firstSet(powers);
    this.#sets.set(1, first);
    this.#sets.set(2, rotated(first, 1));
    this.#lies = lies;
    this.#isServer = isServer;
  }

  /** Returns the validators of a height. Null: the blocks that determine them are not known yet. */
  validators(height: number): ValidatorSet | null {
    return this.#sets.get(height) ?? null;
  }

  proposer(height: number, round: number): NodeId {
    const set = this.validators(height);
    return set === null ? 0 : proposerOf(set, round);
  }

  /** A block was decided. Its changes of voting power take effect two heights later. */
  decided({ height, commands }: Block): void {
    const before = this.#sets.get(height + 1);
    if (before === undefined || this.#sets.has(height + 2)) return;
    let set = before;
    for (const { admin, op } of commands) {
      const changes = admin ? powerChanges(op) : null;
      if (changes?.every(({ id }) => this.#isServer(id)) === true) set = changed(set, changes) ?? set;
    }
    this.#sets.set(height + 2, rotated(set, 1));
  }

  /** Returns the earlier statement of `signer`. Null: there is none. */
  saidBy(signer: NodeId, height: number, round: number, type: StatementType): Statement | null {
    return this.#heights.get(height)?.said.get(place(round, type))?.[signer] ?? null;
  }

  /** Records a statement that is about to be signed. Returns an earlier one that differs from it. */
  says(statement: Statement): Statement | null {
    const { height, round, type, signer, value } = statement;
    const here = getOrCreate(this.#heights, height, () => ({ said: new Map(), locks: [], rounds: [] }));
    const at = place(round, type);
    const there = getOrCreate(here.said, at, () => []);
    const before = there[signer];
    if (before !== undefined) return before.value === value && before.validRound === statement.validRound ? null : before;
    there[signer] = statement;
    here.rounds[signer] = Math.max(here.rounds[signer] ?? -1, round);
    if (type === 'precommit' && value !== null && round > (here.locks[signer]?.round ?? -1)) here.locks[signer] = { round, value };
    return null;
  }

  lock(signer: NodeId, height: number): Lock | null {
    return this.#heights.get(height)?.locks[signer] ?? null;
  }

  newestRound(signer: NodeId, height: number): number {
    return this.#heights.get(height)?.rounds[signer] ?? -1;
  }

  /**
   * Returns whether 2f+1 such votes can exist: those of honest validators who cast them, and of all Byzantine ones.
   * `value` undefined: for any value.
   */
  isPossible(height: number, round: number, type: VoteType, value?: string | null): boolean {
    const set = this.validators(height);
    if (set === null) return true;
    const said = this.#heights.get(height)?.said.get(place(round, type));
    let power = 0;
    for (const member of set.members) {
      const vote = said?.[member.id];
      if (this.#lies(member.id) || (vote !== undefined && (value === undefined || vote.value === value))) power += member.power;
    }
    return isQuorum(power, totalPower(set));
  }
}
