/** Broken causal orders, for the mutants of both the broadcast and the store. */
import { CausalOrder, type Item, type Vector } from '../index.ts';

/** An item takes effect when it arrives. */
export class AtOnce<T extends Item> extends CausalOrder<T> {
  protected override isNext(): boolean {
    return true;
  }
}

/** An item names only the earlier ones of its author. */
export class OwnCausesOnly<T extends Item> extends CausalOrder<T> {
  protected override get causes(): Vector {
    return this.state.taken.map((count, place) => (place === this.node.place ? count : 0));
  }
}
