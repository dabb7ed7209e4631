/** Mutants of replicated data: common first attempts, which merge plain values. The simulator finds each of them. */
import type { Value } from '../../../../base/core/index.ts';
import type { KnownBug } from '../../../../simulator/index.ts';
import { Cart, type Delta } from '../../index.ts';
import { type Asked, type Copy, cartCopy, type ReplicatedKind, type Said, shownChat } from '../kinds.ts';
import { type Edit, editsFor, sortedLines } from '../text.ts';

export interface CrdtMutant extends KnownBug {
  /** The type that the mutant replaces. */
  readonly of: string;
  create: ReplicatedKind['create'];
}

type Plain = { readonly [key: string]: number };

/** A copy that is an object. Each message contains all of it. */
class PlainCopy implements Copy {
  #data: Plain = {};
  readonly #change: (data: Plain, asked: Asked) => Plain;
  readonly #merge: (own: Plain, other: Plain) => Plain;
  readonly #value: (data: Plain) => Value;

  constructor(
    change: (data: Plain, asked: Asked) => Plain,
    merge: (own: Plain, other: Plain) => Plain,
    value: (data: Plain) => Value = (data) => data,
  ) {
    this.#change = change;
    this.#merge = merge;
    this.#value = value;
  }

  apply(asked: Asked): Value {
    this.#data = this.#change(this.#data, asked);
    return this.#data;
  }

  merge(change: Value): void {
    this.#data = this.#merge(this.#data, change as Plain);
  }

  state(): Value {
    return this.#data;
  }

  get value(): Value {
    return this.#value(Object.fromEntries(Object.entries(this.#data).sort(([a], [b]) => (a < b ? -1 : 1))));
  }
}

const changeQuantity = (data: Plain, { key, action, amount }: Asked): Plain => {
  const { [key]: before = 0, ...others } = data;
  return action === 'add' ? { ...others, [key]: before + amount } : others;
};

/** Merges two copies by taking the larger number for every key. */
const larger = (own: Plain, other: Plain): Plain =>
  Object.fromEntries(
    [...new Set([...Object.keys(own), ...Object.keys(other)])].map((key) => [key, Math.max(own[key] ?? 0, other[key] ?? 0)]),
  );

interface Timed extends Said {
  readonly at: number;
}

/** A chat that keeps a list of messages. */
class PlainChat implements Copy {
  #said: readonly Timed[] = [];
  readonly #time: (latest: number) => number;
  readonly #merge: (own: readonly Timed[], other: readonly Timed[]) => readonly Timed[];

  constructor(
    time: (latest: number) => number,
    merge: (own: readonly Timed[], other: readonly Timed[]) => readonly Timed[] = (own, other) => [
      ...own,
      ...other.filter(({ name }) => !own.some((one) => one.name === name)),
    ],
  ) {
    this.#time = time;
    this.#merge = merge;
  }

  get #sorted(): readonly Timed[] {
    return [...this.#said].sort((a, b) => a.at - b.at || (a.name < b.name ? -1 : 1));
  }

  apply(_asked: Asked, name: string): Value {
    const latest = this.#sorted.at(-1);
    const message = { name, after: latest?.name ?? null, at: this.#time(latest?.at ?? 0) };
    this.#said = [...this.#said, message];
    return [message];
  }

  merge(change: Value): void {
    this.#said = this.#merge(this.#said, change as unknown as readonly Timed[]);
  }

  state(): Value {
    return this.#said.map((message) => ({ ...message }));
  }

  get value(): Value {
    return shownChat(this.#sorted);
  }

  get messages(): readonly string[] {
    return this.#sorted.map(({ name }) => name);
  }
}

/** The clock of the first replica is slow. */
function ownClock(replica: string): (latest: number) => number {
  let now = replica === 'n1' ? 0 : 1000;
  return () => ++now;
}

/** A text that is sent as a whole, or edits that are sent by their positions. */
class PlainText implements Copy {
  text = '';
  readonly #merge: (own: string, change: Value) => string;
  readonly #sends: 'text' | 'edits';

  constructor(sends: 'text' | 'edits', merge: (own: string, change: Value) => string) {
    this.#sends = sends;
    this.#merge = merge;
  }

  apply(asked: Asked, name: string): Value {
    const edits = editsFor(asked, name, this.text);
    this.text = edited(this.text, edits);
    return this.#sends === 'text' ? this.text : edits.map((edit) => ({ ...edit }));
  }

  merge(change: Value): void {
    this.text = this.#merge(this.text, change);
  }

  state(): Value {
    return this.#sends === 'text' ? this.text : [];
  }

  get value(): Value {
    return sortedLines(this.text);
  }
}

const edited = (whole: string, edits: readonly Edit[]): string =>
  edits.reduce((before, { at, length, text }) => before.slice(0, at) + text + before.slice(at + length), whole);

/** Merges correctly, but reports only a change of its entries. */
class SilentContextCart extends Cart {
  override merge(change: Delta<number | null>): boolean {
    const before = this.#dots();
    super.merge(change);
    return this.#dots() !== before;
  }

  #dots(): string {
    const dots = [...this.state().entries.values()].flat().map(({ dot }) => dot);
    return dots.sort().join();
  }
}

const afterLatest = (latest: number): number => latest + 1;

export const crdtMutants: readonly CrdtMutant[] = [
  {
    id: 'own-clocks',
    of: 'chat',
    about: 'messages in the order of their writers’ clocks: an answer by somebody whose clock is slow stands before its question',
    expected: 'meaning',
    create: (replica) => new PlainChat(ownClock(replica)),
  },
  {
    id: 'as-it-comes',
    of: 'chat',
    about: 'a message is shown when it arrives: an answer is there before its question',
    expected: 'causal-order',
    create: () => new PlainChat(afterLatest),
  },
  {
    id: 'newer-only',
    of: 'chat',
    about: 'after an exchange only messages newer than the latest own one are taken: what others wrote offline is lost',
    expected: 'meaning',
    create: () =>
      new PlainChat(afterLatest, (own, other) => {
        const latest = Math.max(0, ...own.map(({ at }) => at));
        return [...own, ...other.filter(({ at }) => at > latest)];
      }),
  },
  {
    id: 'no-ids',
    of: 'chat',
    about: 'messages are added as they arrive: what is sent again after a reconnection is there twice',
    expected: 'strong-eventual-consistency, meaning',
    create: () => new PlainChat(afterLatest, (own, other) => [...own, ...other]),
  },
  {
    id: 'whole-text',
    of: 'text',
    about: 'the whole text is sent, and the last one wins: what others wrote at the same time is gone',
    expected: 'meaning',
    create: () => new PlainText('text', (_, change) => change as string),
  },
  {
    id: 'positions',
    of: 'text',
    about: 'edits are sent with their positions, which are other places in a text that somebody else has changed: words are torn apart',
    expected: 'strong-eventual-consistency, meaning',
    create: () => new PlainText('edits', (own, change) => edited(own, change as unknown as readonly Edit[])),
  },
  {
    id: 'last-score',
    of: 'leaderboard',
    about: 'the score that arrives last wins: a better one of another device is lost',
    expected: 'strong-eventual-consistency, meaning',
    create: () =>
      new PlainCopy(
        (data, { key, amount }) => ({ ...data, [key]: Math.max(amount, data[key] ?? 0) }),
        (own, other) => ({ ...own, ...other }),
      ),
  },
  {
    id: 'adds-scores',
    of: 'leaderboard',
    about: 'scores of two devices are added: one that arrives twice counts twice',
    expected: 'strong-eventual-consistency, meaning',
    create: () =>
      new PlainCopy(
        (data, { key, amount }) => ({ ...data, [key]: Math.max(amount, data[key] ?? 0) }),
        (own, other) =>
          Object.fromEntries([...Object.keys(own), ...Object.keys(other)].map((key) => [key, (own[key] ?? 0) + (other[key] ?? 0)])),
      ),
  },
  {
    id: 'naive',
    of: 'cart',
    about: 'one quantity for each item, and the larger one wins: removed items come back, and what a second device adds is lost',
    expected: 'strong-eventual-consistency, meaning',
    create: () => new PlainCopy(changeQuantity, larger),
  },
  {
    id: 'last-cart-wins',
    of: 'cart',
    about: 'the cart that arrives last replaces the own one',
    expected: 'strong-eventual-consistency, meaning',
    create: () => new PlainCopy(changeQuantity, (_, other) => other),
  },
  {
    id: 'naive',
    of: 'crdt:cart-add-wins',
    about: 'one quantity for each item, and the larger one wins',
    expected: 'strong-eventual-consistency, meaning',
    create: () => new PlainCopy(changeQuantity, larger),
  },
  ...(
    [
      ['cart', 'wins'],
      ['crdt:cart-add-wins', 'loses'],
    ] as const
  ).map(
    ([of, deletion]): CrdtMutant => ({
      id: 'silent-context',
      of,
      about:
        'merge reports no change if only the causal context grew: a removal is neither saved nor forwarded, and the item stays elsewhere',
      expected: 'strong-eventual-consistency, meaning',
      create: (replica) => cartCopy(new SilentContextCart(replica, { deletion })),
    }),
  ),
  {
    id: 'adds-what-it-hears',
    of: 'crdt:counter',
    about: 'a total that is added to the own total: what arrives twice counts twice',
    expected: 'strong-eventual-consistency, meaning',
    create: () =>
      new PlainCopy(
        ({ sum = 0 }, { action, amount }) => ({ sum: sum + (action === 'add' ? amount : -amount) }),
        ({ sum = 0 }, { sum: other = 0 }) => ({ sum: sum + other }),
        ({ sum = 0 }) => sum,
      ),
  },
  ...(['crdt:add-wins-set', 'crdt:remove-wins-set'] as const).map(
    (of): CrdtMutant => ({
      id: 'union',
      of,
      about: 'both sets together: removed elements come back',
      expected: 'strong-eventual-consistency, meaning',
      create: () =>
        new PlainCopy(
          (data, asked) => changeQuantity(data, { ...asked, amount: 1 }),
          (own, other) => ({ ...own, ...other }),
          (data) => Object.keys(data),
        ),
    }),
  ),
  {
    id: 'last-arrival',
    of: 'crdt:flag',
    about: 'the state that arrives last holds, whoever set it at the same time',
    expected: 'strong-eventual-consistency, meaning',
    create: () =>
      new PlainCopy(
        (data, { key, action }) => ({ ...data, [key]: action === 'add' ? 1 : 0 }),
        (own, other) => ({ ...own, ...other }),
        (data) => Object.keys(data).filter((key) => data[key] === 1),
      ),
  },
  {
    id: 'last-arrival',
    of: 'crdt:registers',
    about: 'the value that arrives last wins',
    expected: 'strong-eventual-consistency, meaning',
    create: () =>
      new PlainCopy(
        (data, { key, action, amount }) => changeQuantity({ ...data, [key]: 0 }, { key, action, amount }),
        (own, other) => ({ ...own, ...other }),
        (data) => Object.fromEntries(Object.entries(data).map(([key, value]) => [key, [value]])),
      ),
  },
  {
    id: 'last-set',
    of: 'crdt:map',
    about: 'the set of a key that arrives last replaces the own one: what was added to it at the same time is lost',
    expected: 'strong-eventual-consistency, meaning',
    create: () =>
      new PlainCopy(
        // The numbers from 1 to 3, as bits.
        (data, asked) => changeQuantity(data, { ...asked, amount: (data[asked.key] ?? 0) & (1 << asked.amount) ? 0 : 1 << asked.amount }),
        (own, other) => ({ ...own, ...other }),
        (data) => Object.fromEntries(Object.entries(data).map(([key, bits]) => [key, [1, 2, 3].filter((number) => bits & (1 << number))])),
      ),
  },
];

export const crdtMutantsOf = (type: string): readonly CrdtMutant[] => crdtMutants.filter(({ of }) => of === type);
