/** The protocols of atomic commitment as one value each: how they are simulated, explored, tested by mutants and compared. */
import { agreementCosts, formula } from '../../../base/core/index.ts';
import { protocolOf } from '../../../simulator/index.ts';
import { type CommitClass, commitSubject } from './commit.ts';
import { defaultCommitSettings } from './commit-settings.ts';
import { commitWorld } from './commit-world.ts';
import { commitMutants } from './mutants/commit-mutants.ts';
import { paxosCommitMutants } from './mutants/paxos-commit-mutants.ts';
import { threePhaseMutants } from './mutants/three-phase-mutants.ts';
import { type PaxosCommitClass, paxosCommitSubject } from './paxos-commit.ts';
import { defaultPaxosCommitSettings } from './paxos-commit-settings.ts';
import { paxosCommitWorld } from './paxos-commit-world.ts';
import { type ThreePhaseClass, threePhaseSubject } from './three-phase.ts';
import { defaultThreePhaseSettings } from './three-phase-settings.ts';
import { threePhaseWorld } from './three-phase-world.ts';

const sites = { tolerated: () => 0, sizes: [3, 5, 7], takeOver: false } as const;

export const twoPhaseCommit = protocolOf<{ readonly node: CommitClass }>({
  name: '2pc',
  defaultSettings: defaultCommitSettings,
  mutants: commitMutants,
  subject: commitSubject,
  explore: {
    about: 'any site may refuse, the coordinator aborts after one reminder',
    nodes: 3,
    world: (count, { node }) => commitWorld(count, node),
  },
  compared: [
    {
      name: 'Two-phase commit',
      survives: 'crashes, but blocks while its coordinator is away',
      ...sites,
      settings: (nodes) => ({ ...defaultCommitSettings, copies: nodes }),
      ...agreementCosts['2pc'],
    },
  ],
});

export const threePhaseCommit = protocolOf<{ readonly node: ThreePhaseClass }>({
  name: '3pc',
  defaultSettings: defaultThreePhaseSettings,
  mutants: threePhaseMutants,
  late: ['precommitted-means-nothing'],
  subject: threePhaseSubject,
  explore: {
    about: 'a timeout may fire while its cause is only slow, as under a partition, which it does not survive',
    nodes: null,
    world: (count, { node }) => threePhaseWorld(count, node),
  },
  compared: [
    {
      name: 'Three-phase commit',
      survives: 'crashes, as long as no link is cut and timeouts are right',
      ...sites,
      settings: (nodes) => ({ ...defaultThreePhaseSettings, copies: nodes }),
      messages: formula('5(n-1)', 'Skeen 1981: a phase more; the last acknowledgement is not needed', (n) => 5 * (n - 1)),
      delays: formula('6', 'Skeen 1981, and the two of the client', () => 6),
    },
  ],
});

export const paxosCommit = protocolOf<{ readonly node: PaxosCommitClass }>({
  name: 'paxos-commit',
  defaultSettings: defaultPaxosCommitSettings,
  mutants: paxosCommitMutants,
  subject: paxosCommitSubject,
  explore: {
    about: 'any resource manager may refuse, an acceptor takes over after one reminder',
    nodes: 3,
    world: (count, { node }) => paxosCommitWorld(count, node),
  },
  compared: [
    {
      name: 'Paxos Commit (n acceptors)',
      survives: 'crashes of a minority of the acceptors, without blocking',
      ...sites,
      settings: (nodes) => ({ ...defaultPaxosCommitSettings, copies: nodes, acceptors: nodes }),
      messages: formula(
        'n(F+3)-3, F=(n-1)/2',
        'Gray, Lamport 2006, 6: acceptors where the resource managers are',
        (n) => n * ((n - 1) / 2 + 3) - 3,
      ),
      delays: formula('5', 'Gray, Lamport 2006, 6, and the two of the client', () => 5),
    },
  ],
});
