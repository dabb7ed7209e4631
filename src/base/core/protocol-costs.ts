/** What an operation costs in messages, by protocol and size. `tools/protocol-costs` holds the formulas against the simulator. */

export const planProtocols = ['raft', 'paxos', 'pbft', 'tendermint', '2pc', 'quorum', 'causal', 'eventual'] as const;
export type PlanProtocol = (typeof planProtocols)[number];

/** A number as a function of the group's size. */
export interface Formula {
  /** In the notation of the source, with n servers. */
  readonly text: string;
  of(n: number): number;
  /** Paper and section. */
  readonly source: string;
}

export const formula = (text: string, source: string, of: (n: number) => number): Formula => ({ text, source, of });

export interface AgreementCost {
  /** Messages between servers for one write, nothing else under way. */
  readonly messages: Formula;
  /** Message delays from a client's request to its answer, with both of its own. */
  readonly delays: Formula;
}

const byNearest: AgreementCost = {
  messages: formula('n-1', 'the write to every other replica; answers can wait', (n) => n - 1),
  delays: formula('2', 'a round trip to the nearest replica', () => 2),
};

/** The messages and message delays of one write for each protocol, as formulas of the number of nodes. */
export const agreementCosts: { readonly [protocol in PlanProtocol]: AgreementCost } = {
  raft: {
    messages: formula(
      '4(n-1)',
      'Ongaro 2014, 3.5: entries and answers; as in etcd the commit index is told at once, as many again',
      (n) => 4 * (n - 1),
    ),
    delays: formula('4', 'Ongaro 2014, 10.2: a round trip of the client and one of the leader', () => 4),
  },
  paxos: {
    messages: formula('4(n-1)', 'Lamport 2001, 3: phase 2 alone, then what was chosen is told in the same way', (n) => 4 * (n - 1)),
    delays: formula('4', 'Lamport 2001, 3: a round trip of the client and phase 2', () => 4),
  },
  pbft: {
    messages: formula(
      '2n(n-1)',
      'Castro, Liskov 1999, figure 1: n-1 pre-prepares, (n-1)² prepares, n(n-1) commits',
      (n) => 2 * n * (n - 1),
    ),
    delays: formula('5', 'Castro, Liskov 1999, figure 1: request, pre-prepare, prepare, commit, reply', () => 5),
  },
  tendermint: {
    messages: formula(
      '(n-1)(2n+1)',
      'Buchman et al. 2018, algorithm 1: a proposal, prevotes and precommits of all to all',
      (n) => (n - 1) * (2 * n + 1),
    ),
    delays: formula('5', 'Buchman et al. 2018: transaction, proposal, prevote, precommit, answer', () => 5),
  },
  '2pc': {
    messages: formula('4(n-1)', 'Mohan, Lindsay, Obermarck 1986, table 1: prepare, vote, decision, acknowledgement', (n) => 4 * (n - 1)),
    delays: formula('4', 'Gray, Lamport 2006, 3.2, and the two of the client', () => 4),
  },
  quorum: {
    messages: formula('2(n-1)', 'DeCandia et al. 2007, 4.5: the write to all, and their answers', (n) => 2 * (n - 1)),
    delays: formula('4', 'DeCandia et al. 2007, 4.5: a round trip of the client and one of its replica', () => 4),
  },
  causal: byNearest,
  eventual: byNearest,
};

/** The number of pairs of nodes: n(n-1)/2. */
export const pairs = (n: number): number => (n * (n - 1)) / 2;
