/**
 * Which members have opened a map, so that gossip is not wasted on the others. Question and answers are messages that change
 * nothing in any release. A member of an earlier release that lacks the map stays silent, and remains a target.
 */
import type { NodeId } from '../../base/core/index.ts';
import type { SpreadingMessage } from '../../protocols/gossip/index.ts';

/** Asks for a bucket that does not exist. A member with the map answers with no entries. */
export const QUESTION: SpreadingMessage = { type: 'entries', path: [16, 0], entries: [], answer: true };
/** The answer of a member without the map. No other rumour is empty. */
export const NOT_OPEN: SpreadingMessage = { type: 'rumour', entries: [] };

const MAX_QUESTIONS = 8;

export class MapHolders {
  /** For each other member: whether it has the map, or how often it was asked without an answer. */
  #members = new Map<NodeId, boolean | number>();

  /** Those that have the map, or may have it. */
  get targets(): readonly NodeId[] {
    return this.#where((known) => known !== false);
  }

  get holders(): readonly NodeId[] {
    return this.#where((known) => known === true);
  }

  get silent(): readonly NodeId[] {
    return this.#where((known) => typeof known === 'number');
  }

  setMembers(members: readonly NodeId[]): void {
    this.#members = new Map(members.map((member) => [member, this.#members.get(member) ?? 0]));
  }

  /** The members to ask now: those that were asked fewer than `limit` times. */
  takeUnasked(limit = MAX_QUESTIONS): readonly NodeId[] {
    const due = this.#where((known) => typeof known === 'number' && known < limit);
    for (const member of due) this.#members.set(member, Number(this.#members.get(member)) + 1);
    return due;
  }

  /** Returns whether `targets` has changed. */
  receive(from: NodeId, message: SpreadingMessage): boolean {
    const before = this.#members.get(from);
    if (before === undefined) return false;
    const hasMap = message.type !== 'rumour' || message.entries.length > 0;
    this.#members.set(from, hasMap);
    return hasMap !== (before !== false);
  }

  #where(fits: (known: boolean | number) => boolean): readonly NodeId[] {
    return [...this.#members].filter(([, known]) => fits(known)).map(([member]) => member);
  }
}
