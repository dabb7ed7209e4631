/** The case study of a control plane whose minority zone serves old endpoints. */
import { splitControlPlane } from '../../../src/protocols/case-studies/index.ts';
import raft from '../../lab/protocols/raft.ts';
import { defineLesson } from '../model/lesson.ts';
import { calculation, design, recall } from '../model/question.ts';
import { exerciseOf, inPlayground } from './study-lesson.ts';

export default defineLesson({
  exercise: () => exerciseOf(splitControlPlane(), inPlayground(raft)),
  atWork: {
    text: 'Check that no zone holds a majority of your control plane. Here zone a does:',
    file: {
      name: 'zones.yaml',
      text: `plan: 1
name: control-plane
nodes:
  - { region: us-east-1, zone: a }
  - { region: us-east-1, zone: a }
  - { region: us-east-1, zone: b }
needs: { survives: zone }
`,
    },
    command: 'npx lightcone plan zones.yaml',
    prints: 'NOT MET: survives the loss of any one zone',
    exitCode: 4,
  },
  questions: [
    recall('minority', {
      prompt: 'Two of five etcd members are cut off with their zone. What can go wrong in that zone?',
      right: 'Caches and local reads go on serving old endpoints',
      wrong: ['A second autoscaler writes a conflicting size', 'The two elect a leader of their own', 'Committed writes are rolled back'],
      why: 'A minority can neither write nor renew a lease. It can still answer from what it last knew.',
    }),
    calculation('zone-loss', (random) => {
      const [members, zones] = [random.pick([3, 5, 7, 9]), random.pick([2, 3])];
      const largest = Math.ceil(members / zones);
      return {
        prompt: `${members} members are spread as evenly as possible over ${zones} zones. The largest zone is cut off. How many members are left?`,
        value: members - largest,
        unit: 'members',
        why: `The largest zone has ${largest}. A majority is ${Math.floor(members / 2) + 1}, so the rest ${2 * largest < members ? 'can' : 'cannot'} write.`,
      };
    }),
    design('health-check', {
      prompt: 'Which health check takes a zone out of service when it is cut off from the control plane’s majority?',
      right: 'A linearizable read, which needs a majority',
      wrong: ['A TCP connection to the local member', 'A read from the local cache', 'A check that the member’s process runs'],
      why: 'Everything local works in a zone that is cut off. Only an operation that needs the others can fail. But without any majority all zones fail this check together, so the load balancer must then ignore it (fail open).',
    }),
  ],
});
