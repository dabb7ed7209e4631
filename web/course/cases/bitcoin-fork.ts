/** The case study of Bitcoin's chain fork, with a picture of both chains. */
import { bitcoinFork, type ChainPicture } from '../../../src/protocols/case-studies/index.ts';
import { defineLesson } from '../model/lesson.ts';
import { calculation, design, recall } from '../model/question.ts';
import { exerciseOf } from './study-lesson.ts';

export default defineLesson({
  exercise: () =>
    exerciseOf(bitcoinFork(), (picture) => ({
      load: async () => ({ default: (await import('./chain-view.tsx')).chainView(picture as ChainPicture) }),
    })),
  atWork: {
    text: 'Every limit that a node enforces is part of the protocol, documented or not. Test old and new versions together, here in a rollback:',
    file: {
      name: 'upgrade.yaml',
      text: `scenario: 1
name: mixed-versions
target: raft
nodes: 3
workload:
  kind: register
  clients: 3
  operations: 300
  ratePerSecond: 50
faults:
  - { fault: version, node: n1, version: 1, atMs: 1000 }
  - { fault: version, node: n2, version: 1, atMs: 3000 }
checks:
  - check: linearizability
`,
    },
    command: 'npx lightcone simulate raft --scenario upgrade.yaml',
    prints: 'PASS  linearizability',
  },
  questions: [
    recall('cause', {
      prompt: 'Why did Bitcoin’s chain split in March 2013?',
      right: 'Some old nodes rejected a valid block, because it needed too many database locks',
      wrong: ['A network partition separated the miners', 'An attacker had most of the hash power', 'Too few nodes voted for the block'],
      why: 'According to BIP 50, a limit of Berkeley DB had become a rule of validity that nobody knew of. Version 0.8 used LevelDB and did not have it.',
    }),
    calculation('catching-up', (random) => {
      const [share, lead] = [random.pick([60, 70, 75, 100]), random.pick([6, 12, 18])];
      const gain = (6 * (2 * share - 100)) / 100;
      return {
        prompt: `One chain is ${lead} blocks behind, and now has ${share} % of the hash power. All miners together find 6 blocks an hour. After how many hours is it level, on average?`,
        value: lead / gain,
        unit: 'hours',
        tolerance: 0.1,
        why: `It gets ${share} % of the blocks and its rival ${100 - share} %, so it gains ${gain} blocks an hour.`,
      };
    }),
    design('upgrade', {
      prompt: 'Version 2 of your replicated service accepts larger records than version 1. How do you roll it out?',
      right: 'Upgrade every node with the old limit, and raise the limit afterwards',
      wrong: ['Upgrade a majority first: the others will follow it', 'Upgrade the leader first', 'Upgrade at night, when records are rare'],
      why: 'A node that rejects a record cannot follow any history that contains it, however many others accept it.',
    }),
  ],
});
