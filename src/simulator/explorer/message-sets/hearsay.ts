/**
 * A message-set model. Every message that was sent is known to all, and may reach any node at any time and any number of
 * times. A state therefore holds only what each honest node has become and has said; there is no network. A node forgets
 * messages on which it has not acted, but may receive them again. Byzantine nodes say what they like, so they need no
 * state. See docs/decisions/009-message-sets.md.
 */
import { getOrCreate, type NodeId } from '../../../base/core/index.ts';
import type { ActionList, Model, Property, Successors } from '../model.ts';

/** An event that may happen to a node. */
export interface Offer<H> {
  readonly name: string;
  /** Offers with equal keys have an equal effect on the same local state. */
  readonly key: string;
  readonly happening: H;
}

/** Another node, as a node sees it. */
export interface Neighbour<L> {
  /** The identity by which the node knows it. Interchangeable nodes may swap identities without any effect. */
  readonly id: NodeId;
  readonly local: L;
}

/** A property of the local states, which are in the order of nodes. */
export interface Judgement<L> {
  readonly name: string;
  readonly kind: 'always' | 'sometimes';
  holds(locals: readonly L[]): boolean;
}

export interface Hearsay<L, H> {
  readonly name: string;
  /** The honest nodes, ascending. Only they have a state. */
  readonly nodes: readonly NodeId[];
  /** The places of interchangeable nodes in `nodes`. Each of them takes itself for the first. */
  readonly alike: readonly number[];
  readonly judgements: readonly Judgement<L>[];
  first(id: NodeId): L;
  /** Everything about the state that any node may ever notice, including the node's identity. */
  keyOf(local: L): string;
  /** The events that may happen to the node whatever the others have said. */
  alone(local: L): readonly Offer<H>[];
  /** The events that may happen because `others` have said something. */
  together(local: L, others: readonly Neighbour<L>[]): readonly Offer<H>[];
  /** The state after the event. Null: it is outside this world. */
  after(local: L, happening: H): L | null;
  render(local: L): string;
}

/** The code of an action is: place of the node * MOST + place of the offer. */
const MOST = 0x10000;

/**
 * Real nodes make the transitions: each is put into its state (`after`). The model covers every run of the real network
 * if two conditions hold. Each action of a node follows from a sufficient set of messages that it has heard. Any further
 * messages only restrain the node. In the model it may then hear exactly the sufficient set.
 */
export class HearsayModel<L, H> implements Model {
  readonly name: string;
  readonly width: number;
  readonly properties: readonly Property[];
  readonly #world: Hearsay<L, H>;
  readonly #locals: L[] = [];
  readonly #ids = new Map<string, number>();
  readonly #memo = new Map<string, number>();
  readonly #alone: (readonly Offer<H>[] | undefined)[] = [];
  /** By place: the identities by which the node knows the others. */
  readonly #names: readonly (readonly NodeId[])[];
  /** The offers of the newest state. */
  #offeredTo = '';
  #offered: readonly (readonly Offer<H>[])[] = [];

  constructor(world: Hearsay<L, H>) {
    this.name = world.name;
    this.width = world.nodes.length;
    this.#world = world;
    this.#names = world.nodes.map((_, place) => namesFrom(world, place));
    this.properties = world.judgements.map(({ name, kind, holds }) => ({
      name,
      kind,
      holds: (state) => holds(this.locals(state)),
    }));
  }

  locals(state: Int32Array): L[] {
    return Array.from(state, (local) => this.#locals[local] as L);
  }

  #idOf(local: L): number {
    const key = this.#world.keyOf(local);
    return getOrCreate(this.#ids, key, () => this.#locals.push(local) - 1);
  }

  /** The events of a single node that change its state. */
  #aloneOf(id: number): readonly Offer<H>[] {
    const known = this.#alone[id];
    if (known !== undefined) return known;
    const seen = new Set<number>([-1, id]);
    const offers = this.#world.alone(this.#locals[id] as L).filter((offer) => {
      const after = this.#after(id, offer);
      return !seen.has(after) && seen.add(after);
    });
    this.#alone[id] = offers;
    return offers;
  }

  #offersOf(state: Int32Array): readonly (readonly Offer<H>[])[] {
    const key = state.join();
    if (key === this.#offeredTo) return this.#offered;
    const locals = this.locals(state);
    this.#offeredTo = key;
    this.#offered = locals.map((local, place) => {
      const names = this.#names[place] as readonly NodeId[];
      const others = locals.flatMap((other, at) => (at === place ? [] : [{ id: names[at] as NodeId, local: other }]));
      return [...this.#aloneOf(state[place] as number), ...this.#world.together(local, others)];
    });
    return this.#offered;
  }

  /** -1: outside. */
  #after(id: number, { key, happening }: Offer<H>): number {
    return getOrCreate(this.#memo, `${id}/${key}`, () => {
      const after = this.#world.after(this.#locals[id] as L, happening);
      return after === null ? -1 : this.#idOf(after);
    });
  }

  canonicalise(state: Int32Array): void {
    const { alike } = this.#world;
    const sorted = alike.map((place) => state[place] as number).sort((a, b) => a - b);
    alike.forEach((place, at) => {
      state[place] = sorted[at] as number;
    });
  }

  init(out: Successors): void {
    const at = out.copy(new Int32Array(this.width));
    for (let place = 0; place < this.width; place++) {
      out.words[at + place] = this.#idOf(this.#world.first(this.#names[place]?.[place] as NodeId));
    }
  }

  actions(state: Int32Array, out: ActionList): void {
    this.#offersOf(state).forEach((offers, place) => {
      const seen = new Set<number>([-1, state[place] as number]);
      offers.forEach((offer, i) => {
        const after = this.#after(state[place] as number, offer);
        if (seen.has(after)) return;
        seen.add(after);
        out.push(place * MOST + i);
      });
    });
  }

  #offerOf(state: Int32Array, action: number): Offer<H> | undefined {
    return this.#offersOf(state)[Math.floor(action / MOST)]?.[action % MOST];
  }

  next(state: Int32Array, action: number, out: Successors): void {
    const place = Math.floor(action / MOST);
    const offer = this.#offerOf(state, action);
    if (offer === undefined) return;
    const next = this.#after(state[place] as number, offer);
    out.words[out.copy(state) + place] = next;
  }

  label(state: Int32Array, action: number): string {
    const place = Math.floor(action / MOST);
    const { nodes } = this.#world;
    const name = this.#offerOf(state, action)?.name ?? '?';
    // It may take others for somebody else (`alike`): a story names who they are.
    const names = this.#names[place] as readonly NodeId[];
    const told = name.replace(/\bn(\d+)\b/g, (_all, id: string) => `n${nodes[names.indexOf(Number(id))] ?? id}`);
    return `n${nodes[place]} ${told}`;
  }

  render(state: Int32Array): string {
    return this.locals(state)
      .map((local, place) => `n${this.#world.nodes[place]} ${this.#world.render(local)}`)
      .join('; ');
  }

  actor(_state: Int32Array, action: number): number {
    return Math.floor(action / MOST);
  }
}

/**
 * Returns the identities by which the node at `place` knows the others. Of interchangeable nodes it takes itself for
 * the first, and the others follow in order.
 */
function namesFrom({ nodes, alike }: { readonly nodes: readonly NodeId[]; readonly alike: readonly number[] }, place: number): NodeId[] {
  if (!alike.includes(place)) return [...nodes];
  const names = [...nodes];
  const others = alike.filter((other) => other !== place);
  [place, ...others].forEach((each, i) => {
    names[each] = nodes[alike[i] as number] as NodeId;
  });
  return names;
}
