/**
 * The classic protocols for agreement with Byzantine nodes as one value each: how they are simulated, explored, tested by
 * mutants and compared.
 */
import { formula } from '../../../base/core/index.ts';
import { protocolOf, third } from '../../../simulator/index.ts';
import { type BrachaClass, brachaSubject } from './bracha.ts';
import { type CardElectionClass, cardElectionSubject, type HighestCardClass, highestCardSubject } from './cards.ts';
import { defaultGameSettings } from './game-settings.ts';
import { brachaWorld, cardElectionWorld, generalsWorld, highestCardWorld } from './game-worlds.ts';
import { generalsSubject, type OralClass, type SignedClass, signedGeneralsSubject } from './generals.ts';
import { brachaMutants, cardElectionMutants, highestCardMutants, oralMutants, signedMutants } from './mutants/broadcast-mutants.ts';
import { signedGeneralsWorld } from './signed-generals-world.ts';

const withTraitor = 'node 1 may lie to each, and nobody has a clock';
const NODES = 4;

/** No repetition within an operation. */
const patient = { ...defaultGameSettings, resendMs: 60_000 };
const inRounds = { delays: null, takeOver: false } as const;

/** n (n-1) ... (n-m) / n: what OM(m) sends from one commander down (Lamport, Shostak, Pease 1982, 3). */
const oral = (n: number, m: number): number => {
  let [sum, paths] = [0, 1];
  for (let level = 1; level <= m + 1; level++) {
    paths *= n - level;
    sum += paths;
  }
  return sum;
};

export const generals = protocolOf<{ readonly node: OralClass }>({
  name: 'generals',
  defaultSettings: defaultGameSettings,
  mutants: oralMutants,
  late: ['any-path', 'half-is-enough'],
  subject: generalsSubject,
  explore: { about: withTraitor, nodes: NODES, world: (count, { node }) => generalsWorld(count, node) },
  compared: [
    {
      name: 'Oral messages, OM(1)',
      survives: 'one traitor of four or more',
      tolerated: () => 1,
      sizes: [4, 5, 7],
      settings: () => ({ ...patient, traitors: 1 }),
      messages: formula('(n-1)²', 'Lamport, Shostak, Pease 1982, 3: (n-1) + (n-1)(n-2), in two rounds', (n) => oral(n, 1)),
      ...inRounds,
    },
    {
      name: 'Oral messages, OM(2)',
      survives: 'two traitors of seven or more',
      tolerated: () => 2,
      sizes: [7],
      settings: () => ({ ...patient, traitors: 2 }),
      messages: formula('(n-1) + (n-1)(n-2) + (n-1)(n-2)(n-3)', 'the same, in three rounds', (n) => oral(n, 2)),
      ...inRounds,
    },
  ],
});

export const signedGenerals = protocolOf<{ readonly node: SignedClass }>({
  name: 'signed-generals',
  defaultSettings: defaultGameSettings,
  mutants: signedMutants,
  subject: signedGeneralsSubject,
  explore: {
    about: 'the commander lies, or the last lieutenant does, in every order of arrival in time',
    nodes: NODES,
    world: (count, { node }) => signedGeneralsWorld(count, node),
  },
  compared: [
    {
      name: 'Signed messages, SM(1)',
      survives: 'one traitor, however few the others',
      tolerated: () => 1,
      sizes: [3, 4, 7],
      settings: () => ({ ...patient, traitors: 1 }),
      messages: formula(
        '(n-1)²',
        'Lamport, Shostak, Pease 1982, 4: each order once to everybody who has not signed it',
        (n) => n - 1 + (n - 1) * (n - 2),
      ),
      ...inRounds,
    },
  ],
});

export const bracha = protocolOf<{ readonly node: BrachaClass }>({
  name: 'bracha',
  defaultSettings: defaultGameSettings,
  mutants: brachaMutants,
  late: ['anybody-sends'],
  subject: brachaSubject,
  explore: { about: withTraitor, nodes: NODES, world: (count, { node }) => brachaWorld(count, node) },
  compared: [
    {
      name: 'Reliable broadcast (Bracha)',
      survives: 'lies of fewer than a third',
      tolerated: third,
      sizes: [4, 7, 10],
      settings: () => ({ ...patient }),
      messages: formula('(n-1)(2n+1)', 'Bracha 1987, 3: init to all, echo and ready of all to all', (n) => (n - 1) * (2 * n + 1)),
      ...inRounds,
    },
  ],
});

export const highestCard = protocolOf<{ readonly node: HighestCardClass }>({
  name: 'highest-card',
  defaultSettings: defaultGameSettings,
  mutants: highestCardMutants,
  late: ['believes-highest', 'any-witness'],
  subject: highestCardSubject,
  explore: { about: withTraitor, nodes: NODES, world: (count, { node }) => highestCardWorld(count, node) },
});

export const cardElection = protocolOf<{ readonly node: CardElectionClass }>({
  name: 'card-election',
  defaultSettings: defaultGameSettings,
  mutants: cardElectionMutants,
  subject: cardElectionSubject,
  explore: {
    about: 'at most three players, a deck of three cards, two rounds, and nobody has a clock',
    nodes: NODES,
    world: (count, { node }) => cardElectionWorld(count, node),
  },
});
