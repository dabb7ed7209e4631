/** The failure pattern of elections that never finish. */
import { consensusTimeouts } from '../../../src/protocols/case-studies/index.ts';
import { exerciseOf, inPlayground } from '../cases/study-lesson.ts';
import { defineLesson } from '../model/lesson.ts';
import { calculation, design, recall } from '../model/question.ts';
import slowRaft from './slow-raft.ts';

export default defineLesson({
  exercise: () => exerciseOf(consensusTimeouts(), inPlayground(slowRaft)),
  atWork: {
    text: 'Try your timeout on a slow network. No data is lost either way, so this scenario counts the elections:',
    file: {
      name: 'slow.yaml',
      text: `scenario: 1
name: congestion
target: raft
nodes: 3
settings: { electionTimeoutMs: 300, preVote: false }
workload:
  kind: register
  clients: 3
  operations: 100
  ratePerSecond: 5
faults:
  - fault: delay
    minMs: 300
    maxMs: 400
    atMs: 5000
    forMs: 8000
checks:
  - { check: elections, maxEpochGrowth: 2 }
`,
    },
    command: 'npx lightcone simulate raft --scenario slow.yaml',
    prints: 'VIOLATION  elections\nthe epoch grew by 19',
    exitCode: 1,
    remedy: { from: 'electionTimeoutMs: 300', to: 'electionTimeoutMs: 2000', prints: 'PASS elections' },
  },
  questions: [
    recall('safe', {
      prompt: 'Raft’s election timeout is shorter than a round trip. What does the cluster lose?',
      right: 'Progress, but no data',
      wrong: ['Committed writes', 'The order of its log', 'Nothing, since all messages arrive'],
      why: 'Raft’s safety does not depend on timing. Electing a leader does.',
    }),
    calculation('round-trip', (random) => {
      const [oneWay, disk] = [random.pick([40, 75, 120, 400]), random.pick([10, 30, 50])];
      return {
        prompt: `A message takes ${oneWay} ms, and a voter needs ${disk} ms to save its vote. How long after asking does a candidate have that vote?`,
        value: 2 * oneWay + disk,
        unit: 'ms',
        why: 'There, to the disk, and back. A candidate that gives up sooner never wins.',
      };
    }),
    design('flapping', {
      prompt: 'Every night during the backup, your cluster changes its leader several times. What helps?',
      right: 'A longer election timeout, and a disk that the backup does not saturate',
      wrong: ['A shorter timeout, so that elections end sooner', 'Two more voters', 'Clients that retry faster'],
      why: 'The leader is slow, not dead. Shorter timeouts and more traffic cause more elections.',
    }),
  ],
});
