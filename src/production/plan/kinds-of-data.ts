/** Which consistency a kind of data needs, and why. */

/** The consistency models, strongest first. */
export const models = [
  'strict serializability',
  'linearizability',
  'causal consistency',
  'session guarantees',
  'eventual consistency',
] as const;
export type Model = (typeof models)[number];

interface ModelLimits {
  /** What a write waits for. */
  readonly write: string;
  readonly read: string;
  /** What happens to it in a partition (CAP), and else (PACELC). */
  readonly trade: string;
  /** Messages to plan for, beside those of the write itself. */
  readonly extra: string;
}

/** What each model costs at least: Attiya and Welch 1994 for linearizability; Bailis et al. 2013 (HAT) for the others. */
export const limitsOf: { readonly [model in Model]: ModelLimits } = {
  'strict serializability': {
    write: 'a round trip to a quorum, and one more where the data of a transaction is in several groups',
    read: 'a round trip to a quorum or to the leader',
    trade: 'PC/EC: the minority side stops; latency is paid always',
    extra: 'locks or validation, and 4 messages for each further group of a transaction (two-phase commit)',
  },
  linearizability: {
    write: 'a round trip to a quorum',
    read: 'a round trip to a quorum, or to a leader with a lease',
    trade: 'PC/EC: the minority side stops; latency is paid always',
    extra: 'elections, and heartbeats from the leader to every replica',
  },
  'causal consistency': {
    write: 'the nearest replica',
    read: 'the nearest replica',
    trade: 'PA/EL: both sides go on, and conflicts have to be merged',
    extra: 'every write to every replica, with the versions that it depends on',
  },
  'session guarantees': {
    write: 'the nearest replica',
    read: 'a replica that has what the session has seen',
    trade: 'PA/EL: a session goes on as long as it reaches its replica',
    extra: 'every write to every replica, and a version in each request',
  },
  'eventual consistency': {
    write: 'the nearest replica',
    read: 'the nearest replica',
    trade: 'PA/EL: both sides go on, and conflicts have to be merged',
    extra: 'every write to every replica, and repair between pairs of replicas',
  },
};

export interface Advice {
  readonly examples: string;
  readonly model: Model;
  readonly because: string;
  readonly next: Model;
  /** Why not the next best model. */
  readonly whyNot: string;
}

const advice = {
  money: {
    examples: 'balances, payments, invoices',
    model: 'strict serializability',
    because: 'a transfer reads several accounts and changes them together, in an order that everybody agrees on',
    next: 'linearizability',
    whyNot: 'linearizable accounts, each by itself, let a transfer be seen half done',
  },
  stock: {
    examples: 'items left, seats, vouchers',
    model: 'linearizability',
    because: 'the last one may be sold once: check and write have to be one step (a conditional write, or a reservation)',
    next: 'causal consistency',
    whyNot: 'two replicas can sell the same item; that is cheaper where overselling is rare and an apology costs little',
  },
  names: {
    examples: 'user names, slugs, bookings of a room',
    model: 'linearizability',
    because: 'only an order that is the same for all decides who was first',
    next: 'causal consistency',
    whyNot: 'two regions can give the same name away, and one of them has to take it back',
  },
  locks: {
    examples: 'locks, leases, leaders of jobs',
    model: 'linearizability',
    because: 'there is one holder only if all agree; storage has to check a fencing token in addition',
    next: 'session guarantees',
    whyNot: 'a replica that lags gives the lock away a second time',
  },
  configuration: {
    examples: 'feature flags, permissions, routing',
    model: 'linearizability',
    because: 'changes are rare, and what was forbidden has to stay forbidden; readers may keep a copy of bounded age',
    next: 'causal consistency',
    whyNot: 'a permission that was withdrawn can still be used in another region',
  },
  cart: {
    examples: 'shopping carts, wish lists',
    model: 'causal consistency',
    because: 'an addition must never be refused or lost; additions of two devices can be merged',
    next: 'linearizability',
    whyNot: 'the cart would stop in a partition, and wait for a distant quorum at every click',
  },
  documents: {
    examples: 'texts and boards that several people edit',
    model: 'causal consistency',
    because: 'people edit offline and at the same time; replicated data types merge it',
    next: 'linearizability',
    whyNot: 'every keystroke would wait for a quorum',
  },
  chat: {
    examples: 'messages, comments, replies',
    model: 'causal consistency',
    because: 'an answer must not be seen before its question',
    next: 'eventual consistency',
    whyNot: 'answers would come before questions',
  },
  profile: {
    examples: 'settings, addresses, sessions of users',
    model: 'session guarantees',
    because: 'people have to see their own changes; others may see them later',
    next: 'eventual consistency',
    whyNot: 'people would save a form and see the old values',
  },
  feed: {
    examples: 'news feeds, timelines, search results',
    model: 'eventual consistency',
    because: 'no decision depends on it, and a delay of a second is not noticed',
    next: 'session guarantees',
    whyNot: 'it is needed only for posts that the user wrote',
  },
  presence: {
    examples: 'who is online, typing, positions on a map',
    model: 'eventual consistency',
    because: 'the next report comes soon, and an old one is worth nothing',
    next: 'causal consistency',
    whyNot: 'the versions would be longer than the data',
  },
  counters: {
    examples: 'likes, views, quotas that may be exceeded a little',
    model: 'eventual consistency',
    because: 'additions can be done in any order; a replicated counter loses none of them',
    next: 'linearizability',
    whyNot: 'a popular counter would wait for a quorum at every click',
  },
  audit: {
    examples: 'audit logs, ledgers, events',
    model: 'linearizability',
    because: 'entries need one order, and none may be missing between two others',
    next: 'causal consistency',
    whyNot: 'two regions would write different histories, which an auditor cannot put in order',
  },
  catalogue: {
    examples: 'descriptions, prices that are shown, images',
    model: 'session guarantees',
    because: 'it is read much more than written; the price that counts is checked again when an order is placed',
    next: 'eventual consistency',
    whyNot: 'an editor would not see the change that was just made',
  },
} as const satisfies { readonly [kind: string]: Advice };

export type DataKind = keyof typeof advice;
export const dataKinds = Object.keys(advice) as readonly DataKind[];
export const adviceFor = (kind: DataKind): Advice => advice[kind];
