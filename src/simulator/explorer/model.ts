/**
 * The interface between the explorer and what it explores. States are short vectors of 32-bit words, and actions are
 * integers. Abstract specifications and worlds of real nodes (world-model.ts) are both models. After Stateright's
 * `Model`.
 */

/** The enabled actions of one state. The list is reused from state to state. */
export class ActionList {
  codes = new Int32Array(64);
  length = 0;

  push(action: number): void {
    if (this.length === this.codes.length) {
      const grown = new Int32Array(this.length * 2);
      grown.set(this.codes);
      this.codes = grown;
    }
    this.codes[this.length++] = action;
  }
}

/** The next states of one action. The object is reused. A model writes into `words` at the offset that `copy` returned. */
export class Successors {
  readonly width: number;
  words: Int32Array;
  count = 0;

  constructor(width: number) {
    this.width = width;
    this.words = new Int32Array(width * 16);
  }

  /**
   * Adds a next state that starts as a copy of `state`. Returns the offset of its first word in `words`, which is valid
   * until the next `copy`.
   */
  copy(state: Int32Array): number {
    const { width } = this;
    const at = this.count * width;
    if (at + width > this.words.length) {
      const grown = new Int32Array(this.words.length * 2);
      grown.set(this.words);
      this.words = grown;
    }
    const { words } = this;
    for (let i = 0; i < width; i++) words[at + i] = state[i] as number;
    this.count += 1;
    return at;
  }
}

/**
 * `always`: holds in every reachable state. `sometimes`: holds in at least one. `terminal`: holds in every state without
 * next states. For a predicate that stays true once it is true, `terminal` means `eventually` on all runs that end. Runs
 * that cycle forever are not checked.
 */
export interface Property {
  readonly name: string;
  readonly kind: 'always' | 'sometimes' | 'terminal';
  holds(state: Int32Array): boolean;
}

export interface Model {
  readonly name: string;
  /** The number of words in a state. */
  readonly width: number;
  readonly properties: readonly Property[];
  init(out: Successors): void;
  /** Adds the code of every enabled action. */
  actions(state: Int32Array, out: ActionList): void;
  /** Adds every state that `action` may lead to: none if the action turns out to be impossible, one, or one for each choice. */
  next(state: Int32Array, action: number, out: Successors): void;
  /** The action as text for people. */
  label(state: Int32Array, action: number): string;
  /** The state as text for people. */
  render(state: Int32Array): string;
  /**
   * The actor of an action (a node or a link), for priority-based random exploration. Without this method every action
   * is its own actor.
   */
  actor?(state: Int32Array, action: number): number;
  /**
   * Replaces a state, in place, by the one representative of its orbit under a symmetry of the model. The reduction is
   * exact if permuting commutes with `next` and no property distinguishes the members of an orbit.
   */
  canonicalise?(state: Int32Array): void;
}
