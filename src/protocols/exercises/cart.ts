/**
 * The exercise of a shopping cart as a state-based CRDT. Beside the learner's cart, each device carries the units that it has seen
 * added and removed: an observed-remove set (Shapiro et al. 2011), which says what the cart must show. Merges are compared by
 * the items that they show, so any representation can pass.
 */
import { type Effects, fail, type Input, type NodeId, type RequestInput, StateNode } from '../../base/core/index.ts';
import { type AnyNode, defineProtocol, Invariants } from '../../simulator/index.ts';
import { cartStages } from './cart-stages.ts';
import { copyData, type Exercise, requireFunctions } from './exercise.ts';

type Quantities = { readonly [item: string]: number };

/** The functions of a shopping cart. `Cart` is plain data. Each function gets copies, which it may change. */
export interface CartSolution<Cart> {
  empty(): Cart;
  /** Adds one unit. `device` is the name of the device that holds this cart. */
  add(cart: Cart, item: string, device: string): Cart;
  /** Removes all units of the item that this device has seen. */
  remove(cart: Cart, item: string, device: string): Cart;
  merge(mine: Cart, theirs: Cart): Cart;
  /** The quantity of each item. An item that is absent counts as 0. */
  items(cart: Cart): Quantities;
}

type Unit = { item: string; isRemoved: boolean };
type Copy = { cart: unknown; units: { [id: string]: Unit } };
type Message = Copy & { type: 'cart' };
type Out = Effects<Message, Copy, never>;

const SYNC_US = 200_000;

const inWords = (quantities: Quantities): string =>
  Object.entries(quantities)
    .filter(([, quantity]) => quantity !== 0)
    .map(([item, quantity]) => `${item} ×${quantity}`)
    .sort()
    .join(', ') || 'no items';

function onCopies(solution: CartSolution<unknown>): CartSolution<unknown> {
  const copy = (cart: unknown): unknown => copyData(cart, 'the cart');
  const change =
    (f: 'add' | 'remove') =>
    (cart: unknown, item: string, device: string): unknown => {
      const call = (): unknown => copyData(solution[f](copy(cart), item, device), `the result of \`${f}\``);
      const result = call();
      // All simulated devices share the variables of the module, which real ones could not.
      if (JSON.stringify(result) !== JSON.stringify(call()))
        fail(
          'repeatable',
          `\`${f}\` gives two results for the same arguments: use no random numbers, clocks or variables outside the cart. The device and a count in the cart make a unique tag`,
        );
      return result;
    };
  return {
    empty: () => copyData(solution.empty(), 'the result of `empty`'),
    add: change('add'),
    remove: change('remove'),
    merge: (mine, theirs) => copyData(solution.merge(copy(mine), copy(theirs)), 'the result of `merge`'),
    items(cart) {
      const items = copyData(solution.items(copy(cart)), 'the result of `items`');
      if (typeof items !== 'object' || items === null || Array.isArray(items))
        fail('plain-data', `\`items\` must return whole numbers by item, such as { milk: 2 }, not ${JSON.stringify(items)}`);
      for (const [item, quantity] of Object.entries(items))
        if (!Number.isInteger(quantity))
          fail(
            'plain-data',
            `\`items\` gives ${typeof quantity === 'number' ? quantity : JSON.stringify(quantity)} for ${item}: return whole numbers by item, such as { milk: 2 }`,
          );
      return items;
    },
  };
}

class Device extends StateNode<Copy & { saves: number }, Message, Copy> {
  readonly name: string;
  readonly others: readonly NodeId[];
  readonly solution: CartSolution<unknown>;

  constructor(id: NodeId, peers: readonly NodeId[], solution: CartSolution<unknown>) {
    super({ cart: solution.empty(), units: {}, saves: 0 });
    this.name = `n${id}`;
    this.others = peers.filter((peer) => peer !== id);
    this.solution = solution;
  }

  /** Steps replace its parts and never change them. */
  get copy(): Copy {
    return { cart: this.state.cart, units: this.state.units };
  }

  get shown(): string {
    return inWords(this.solution.items(this.state.cart));
  }

  step(input: Input<Message, Copy>, out: Out): void {
    if (input.kind === 'start') Object.assign(this.state, input.records.at(-1));
    if (input.kind === 'start' || input.kind === 'timer') out.timer(0, input.now + SYNC_US);
    if (input.kind === 'timer') for (const to of this.others) out.send(to, { type: 'cart', ...this.copy }, this.state.saves);
    if (input.kind === 'message') this.merge(input.message);
    if (input.kind === 'request') this.change(input, out);
    if (input.kind === 'message' || input.kind === 'request') out.checkpoint(++this.state.saves, this.copy);
  }

  merge({ cart, units }: Copy): void {
    const { state } = this;
    const removed = Object.entries(units).filter(([, { isRemoved }]) => isRemoved);
    state.cart = this.solution.merge(state.cart, cart);
    state.units = { ...units, ...state.units, ...Object.fromEntries(removed) };
  }

  change({ from, request: { id, session, op } }: RequestInput, out: Out): void {
    const { state } = this;
    const { f, item } = op as { readonly f: 'add' | 'remove'; readonly item: string };
    const seen = Object.keys(state.units).filter((unit) => state.units[unit]?.item === item);
    const changed = f === 'add' ? [`${this.name}/${Object.keys(state.units).length}`] : seen;
    state.cart = this.solution[f](state.cart, item, this.name);
    state.units = { ...state.units, ...Object.fromEntries(changed.map((unit) => [unit, { item, isRemoved: f === 'remove' }])) };
    out.reply(from, { id, session, outcome: 'ok', value: null });
  }
}

/** Growth in one merge proves nothing: a logical clock may gain a digit. */
function keepsGrowing(merge: CartSolution<unknown>['merge'], cart: unknown, arriving: unknown, merges = 5): boolean {
  if (merges === 0) return true;
  const next = merge(cart, arriving);
  return JSON.stringify(next).length > JSON.stringify(cart).length && keepsGrowing(merge, next, arriving, merges - 1);
}

/** A broken law explains a wrong quantity better than the quantity does, so the laws are checked first. */
function checkLaws({ merge, items }: CartSolution<unknown>, a: unknown, b: unknown, c: unknown): void {
  const show = (cart: unknown): string => `“${inWords(items(cart))}”`;
  const merged = merge(a, b);
  const [once, twice, swapped] = [merged, merge(merged, b), merge(b, a)].map(show);
  if (once !== twice) fail('idempotent', `merging ${show(b)} into ${show(a)} gives ${once}, and merging it again gives ${twice}`);
  if (keepsGrowing(merge, merged, b))
    fail('idempotent', `the cart's data grows each time that the same cart is merged into it: keep each entry once`);
  if (once !== swapped) {
    const first = show(a) === show(b) ? 'other data that also shows ' : '';
    fail('commutative', `merging ${show(b)} into ${first}${show(a)} gives ${once}, but the other way round ${swapped}`);
  }
  const [left, right] = [merge(merged, c), merge(a, merge(b, c))].map(show);
  if (left !== right)
    fail(
      'associative',
      `merging ${[a, b, c].map(show).join(', ')} gives ${left} if the first two meet first, and ${right} if the last two do`,
    );
}

function checkQuantities({ name, solution, copy: { cart, units } }: Device): void {
  const shown = solution.items(cart);
  for (const item of new Set([...Object.keys(shown), ...Object.values(units).map((unit) => unit.item)])) {
    const added = Object.values(units).filter((unit) => unit.item === item);
    const removed = added.filter(({ isRemoved }) => isRemoved).length;
    const [actual, expected] = [shown[item] ?? 0, added.length - removed];
    if (actual === expected) continue;
    fail(
      actual < expected ? 'lost-addition' : removed > 0 ? 'lost-removal' : 'extra-item',
      `${name} shows ${item} ×${actual}, and should show ×${expected}: it has heard of ${added.length} added and ${removed} removed`,
    );
  }
}

class CartRules extends Invariants {
  readonly #carts = new Map<NodeId, unknown>();
  /** The cart that each device is about to merge. */
  readonly #arriving = new Map<NodeId, unknown>();

  override received(id: NodeId, _from: NodeId, message: unknown): void {
    this.#arriving.set(id, (message as Message).cart);
  }

  override stepped(id: NodeId, node: AnyNode): void {
    const device = node as unknown as Device;
    const [before, arrived] = [this.#carts.get(id), this.#arriving.get(id)];
    if (before === device.copy.cart && typeof before === 'object') return;
    this.#carts.set(id, device.copy.cart);
    if (this.#arriving.delete(id)) checkLaws(device.solution, before, arrived, this.#carts.get((id % this.#carts.size) + 1));
    checkQuantities(device);
  }
}

/** Makes a shopping cart gradable by `lightcone simulate`. `npx lightcone init exercise cart` writes a starter. */
export function cartExercise<Cart>(solution: CartSolution<Cart>): Exercise {
  requireFunctions('cartExercise', solution, ['empty', 'add', 'remove', 'merge', 'items']);
  const guarded = onCopies(solution);
  const protocol = defineProtocol<Message, Copy>({
    name: 'cart-exercise',
    timers: ['sync'],
    survives: ['partition', 'loss', 'delay', 'reorder', 'kill', 'restart', 'pause'],
    model: null,
    create: (id, peers) => new Device(id, peers, guarded),
    invariants: () => new CartRules(),
    actions: {
      add: { takes: { key: 'string' }, request: ({ key }) => ({ f: 'add', item: key }) },
      remove: { takes: { key: 'string' }, request: ({ key }) => ({ f: 'remove', item: key }) },
    },
    describe: (node) => ({ role: 'device', epoch: 1, value: (node as unknown as Device).shown }),
    describeMessage: (message) => ({ type: 'cart', epoch: 1, text: JSON.stringify((message as Message).cart) }),
  });
  return { ...protocol, stages: cartStages };
}
