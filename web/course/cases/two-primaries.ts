/** The case study of one user name on both coasts. */
import { twoPrimaries } from '../../../src/protocols/case-studies/index.ts';
import { defineLesson } from '../model/lesson.ts';
import { calculation, design, recall } from '../model/question.ts';
import failover from './failover.ts';
import { exerciseOf, inPlayground } from './study-lesson.ts';

export default defineLesson({
  exercise: () => exerciseOf(twoPrimaries(), inPlayground(failover)),
  atWork: {
    text: 'Ask the planner whether your failover can lose confirmed writes:',
    file: {
      name: 'accounts.yaml',
      text: `plan: 1
name: accounts
postgres:
  synchronousStandbys: 0
  failover: automatic
nodes: { virginia: 2, oregon: 3 }
needs: { survives: node }
`,
    },
    command: 'npx lightcone plan accounts.yaml',
    prints: 'acknowledged writes can be lost',
    exitCode: 4,
  },
  questions: [
    recall('unique-index', {
      prompt: 'Why does a unique index not prevent a duplicate user name while there are two primaries?',
      right: 'Each primary checks only its own copy',
      wrong: ['Indexes are not replicated', 'A failover turns constraints off', 'The two rows have different timestamps'],
      why: 'A constraint holds within one history. With two primaries there are two.',
    }),
    calculation('copies', (random) => {
      const nodes = random.pick([5, 7, 9]);
      const votes = random.between(Math.floor(nodes / 2) + 1, nodes - 1);
      return {
        prompt: `A promotion needs the votes of ${votes} of ${nodes} servers. How many copies must a write wait for, so that a replaced primary cannot confirm it?`,
        value: nodes - votes + 1,
        unit: 'copies',
        why: `At most ${nodes - votes} of the servers did not vote. One more copy must come from a voter, who refuses the old primary.`,
      };
    }),
    design('both-coasts', {
      prompt: 'Sign-ups must work on both coasts while the link is down. What can you promise about user names?',
      right: 'A name is provisional until the coasts have compared their lists',
      wrong: [
        'They are unique, if the later sign-up wins',
        'They are unique, if both coasts have a unique index',
        'They are unique, if the clocks agree',
      ],
      why: 'Two sides that cannot talk cannot both give out names from one pool. Either one waits, or somebody may have to give a name back.',
    }),
  ],
});
