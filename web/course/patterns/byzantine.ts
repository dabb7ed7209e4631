/** The failure pattern of a server that says wrong things. */
import { byzantineFailure } from '../../../src/protocols/case-studies/index.ts';
import { exerciseOf, inPlayground } from '../cases/study-lesson.ts';
import { defineLesson } from '../model/lesson.ts';
import { calculation, design, recall } from '../model/question.ts';
import lyingRaft from './lying-raft.ts';

export default defineLesson({
  exercise: () => exerciseOf(byzantineFailure(), inPlayground(lyingRaft)),
  wholeExercise: () => import('./byzantine-with-fix.ts'),
  atWork: {
    text: 'Let the simulator take over a server and search for a lie that works:',
    command: 'npx lightcone simulate pbft --nodes 4 --liars 1 --seeds 5',
    prints: 'no violation in 5 seeds',
  },
  questions: [
    recall('which', {
      prompt: 'Which of these is Byzantine behaviour?',
      right: 'A server sends two peers different values for the same log position',
      wrong: ['A server answers “not ready”', 'A server is slow', 'A server crashes and restarts'],
      why: 'A correct server may refuse, be slow or crash. It never sends two different values for one position.',
    }),
    calculation('servers', (random) => {
      const liars = random.between(1, 6);
      return {
        prompt: `How many servers does PBFT need if ${liars} of them may lie?`,
        value: 3 * liars + 1,
        unit: 'servers',
        why: 'With 3f + 1 servers, two quorums of 2f + 1 share f + 1, so at least one honest server is in both.',
      };
    }),
    design('bad-memory', {
      prompt: 'You run all servers yourself, and fear bad disks and memory rather than attackers. What is the proportionate defence?',
      right: 'Checksums from end to end, and a regular comparison of the replicas',
      wrong: ['Five Raft servers instead of three', 'TLS between the servers', 'Reading from the leader only'],
      why: 'More Raft servers copy a wrong value just as faithfully, and TLS protects it only on the wire.',
    }),
  ],
});
