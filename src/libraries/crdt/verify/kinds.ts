/** The replicated types that can be simulated, each with its meaning. */
import { HybridClock } from '../../../base/clocks/index.ts';
import type { OptionFields, Value } from '../../../base/core/index.ts';
import {
  AddWinsSet,
  Cart,
  type Change,
  Counter,
  changeBytes,
  changeFrom,
  Flag,
  Highest,
  keepAll,
  MessageLog,
  RegisterMap,
  RemoveWinsSet,
  type Replicated,
  ReplicatedMap,
} from '../index.ts';
import {
  cartMeaning,
  counterMeaning,
  highestMeaning,
  type Meaning,
  mapMeaning,
  messagesMeaning,
  registersMeaning,
  setMeaning,
} from './history.ts';

export interface Asked {
  readonly key: string;
  readonly action: 'add' | 'remove';
  readonly amount: number;
}

/** One copy of the data. Changes travel as values. */
export interface Copy {
  /** `name` is unique. */
  apply(asked: Asked, name: string): Value;
  merge(change: Value): void;
  state(): Value;
  /** As JSON, with sorted keys. */
  readonly value: Value;
  /** For messages: those that its user sees, in order. Their names are those of the operations. */
  readonly messages?: readonly string[];
  /** For texts: all of it. `value` has only what the operations determine. */
  readonly text?: string;
  /**
   * The replicated type, if `apply` returns the bytes of its changes. `Replication` and `latticeOf` need it. A copy without it is
   * always synchronised by broadcast, whatever the setting `sync` is.
   */
  readonly data?: Replicated<unknown, Change>;
}

export interface ReplicatedKind {
  readonly name: string;
  readonly meaning: Meaning;
  /** Its users see every change after its causes. */
  readonly ordered?: true;
  /** What its operations are about. The default is a shopping list. */
  readonly keys?: readonly string[];
  /** Amounts are from 1 to this number. The default is 3. */
  readonly mostAmount?: number;
  /** Seeds also draw the settings `sync` and `topology`. Otherwise they are used only if they are set. */
  readonly drawsSync?: true;
  /** An operation in words. The default is `add 2 milk`. */
  about?(asked: Asked, name: string): string;
  create(replica: string): Copy;
}

export const KIND_FIELDS: OptionFields<ReplicatedKind> = {
  name: 'refuse',
  meaning: 'refuse',
  ordered: 'refuse',
  keys: 'refuse',
  mostAmount: 'refuse',
  drawsSync: 'refuse',
  about: 'warn',
  create: 'refuse',
};

const copyOf = <C extends Change, T extends Replicated<unknown, C>>(
  data: T,
  apply: (data: T, asked: Asked, name: string) => C,
  value: (data: T) => Value,
): Copy => ({
  data,
  apply: (asked, name) => changeBytes(apply(data, asked, name)),
  merge(change) {
    data.merge(changeFrom<C>(change as Uint8Array));
  },
  state: () => changeBytes(data.state()),
  get value() {
    return value(data);
  },
});

const sorted = <V>(map: ReadonlyMap<unknown, V>, of: (value: V) => Value): Value =>
  Object.fromEntries([...map].map(([key, value]): [string, Value] => [String(key), of(value)]).sort(([a], [b]) => (a < b ? -1 : 1)));

const setOf = (Type: typeof AddWinsSet | typeof RemoveWinsSet, replica: string): Copy =>
  copyOf(
    new Type(replica) as RemoveWinsSet<string>,
    (set, { key, action }) => (action === 'add' ? set.add(key) : set.delete(key)),
    (set) => [...set.value].sort(),
  );

export const cartCopy = (cart: Cart): Copy =>
  copyOf(
    cart,
    (_, { key, action, amount }) => (action === 'add' ? cart.add(key, amount) : cart.remove(key)),
    () => sorted(cart.value, (quantity) => quantity),
  );

const cartOf = (deletion: 'wins' | 'loses'): ReplicatedKind => ({
  name: deletion === 'wins' ? 'cart' : 'crdt:cart-add-wins',
  meaning: cartMeaning(deletion),
  drawsSync: true,
  create: (replica) => cartCopy(new Cart(replica, { deletion })),
});

export interface Said {
  readonly name: string;
  /** The latest message that its author saw. */
  readonly after: string | null;
}

/** All messages, sorted by name. If some do not stand behind what they answer, it says which. */
export function shownChat(messages: readonly Said[]): Value {
  const place = new Map(messages.map(({ name }, i) => [name, i]));
  const early = messages.filter(({ after }, i) => after !== null && (place.get(after) ?? -1) > i);
  const names = messages.map(({ name }) => name).sort();
  return early.length === 0 ? names : { messages: names, beforeTheirQuestion: early.map(({ name }) => name) };
}

const chat: ReplicatedKind = {
  name: 'chat',
  meaning: messagesMeaning,
  ordered: true,
  about: (_, name) => `message ${name}`,
  create(replica) {
    // Clocks that stand still: what happened before what is all there is to go by.
    const log = new MessageLog<Said & { readonly [name: string]: Value }>(replica, new HybridClock({ now: () => 0 }));
    const copy = copyOf(
      log,
      (_, _asked, name) => log.add({ name, after: log.value.at(-1)?.value.name ?? null }),
      () => shownChat(log.value.map(({ value }) => value)),
    );
    return Object.defineProperty(copy, 'messages', { get: () => log.value.map(({ value }) => value.name) });
  },
};

/** Players on any device. A removal is one more game, because scores are only added. */
const leaderboard: ReplicatedKind = {
  name: 'leaderboard',
  meaning: highestMeaning,
  keys: ['anna', 'ben', 'carla', 'dan'],
  mostAmount: 100,
  about: ({ key, amount }) => `${key} scores ${amount}`,
  create: (replica) =>
    copyOf(
      new Highest<string>(replica),
      (scores, { key, amount }) => scores.raise(key, amount),
      (scores) => sorted(scores.value, (score) => score),
    ),
};

export const replicatedKinds: readonly ReplicatedKind[] = [
  chat,
  leaderboard,
  cartOf('wins'),
  cartOf('loses'),
  {
    name: 'crdt:counter',
    meaning: counterMeaning,
    create: (replica) =>
      copyOf(
        new Counter(replica),
        (counter, { action, amount }) => counter.add(action === 'add' ? amount : -amount),
        (counter) => counter.value,
      ),
  },
  {
    name: 'crdt:flag',
    keys: ['light'],
    meaning: setMeaning('add'),
    create: (replica) =>
      copyOf(
        new Flag(replica, { wins: 'on' }),
        (flag, { action }) => flag.set(action === 'add'),
        (flag) => (flag.value ? ['light'] : []),
      ),
  },
  { name: 'crdt:add-wins-set', meaning: setMeaning('add'), create: (replica) => setOf(AddWinsSet, replica) },
  { name: 'crdt:remove-wins-set', meaning: setMeaning('remove'), create: (replica) => setOf(RemoveWinsSet, replica) },
  {
    name: 'crdt:registers',
    meaning: registersMeaning,
    create: (replica) =>
      copyOf(
        new RegisterMap<number, readonly number[]>(replica, { resolve: keepAll }),
        (map, { key, action, amount }) => (action === 'add' ? map.set(key, amount) : map.delete(key)),
        (map) => sorted(map.value, (siblings) => [...siblings].sort((a, b) => a - b)),
      ),
  },
  {
    name: 'crdt:map',
    meaning: mapMeaning,
    create: (replica) =>
      copyOf(
        new ReplicatedMap<string, AddWinsSet<number>>(replica, (at) => new AddWinsSet(at)),
        (map, { key, action, amount }) => (action === 'add' ? map.at(key).add(amount) : map.delete(key)),
        (map) => sorted(map.value, (numbers) => [...numbers].sort((a, b) => a - b)),
      ),
  },
];
