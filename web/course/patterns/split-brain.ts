/** The failure pattern of two primaries. */
import { splitBrain } from '../../../src/protocols/case-studies/index.ts';
import failover from '../cases/failover.ts';
import { exerciseOf, inPlayground } from '../cases/study-lesson.ts';
import { defineLesson } from '../model/lesson.ts';
import { calculation, design, recall } from '../model/question.ts';

export default defineLesson({
  exercise: () => exerciseOf(splitBrain(), inPlayground(failover)),
  atWork: {
    text: 'Cut off the leader on purpose. The same file runs on real servers with `lightcone check etcd`:',
    file: {
      name: 'cut-off.yaml',
      text: `scenario: 1
name: leader-cut-off
target: raft
nodes: 3
workload:
  kind: register
  clients: 3
  operations: 300
  ratePerSecond: 50
faults:
  - fault: partition
    shape: isolate
    node: leader
    atMs: 1000
    forMs: 3000
checks:
  - check: split-brain
  - check: linearizability
`,
    },
    command: 'npx lightcone simulate raft --scenario cut-off.yaml',
    prints: 'PASS  split-brain',
  },
  questions: [
    recall('harm', {
      prompt: 'When do two servers that both call themselves the primary lose data?',
      right: 'When both can confirm writes',
      wrong: ['As soon as both believe it', 'Only when their clocks differ', 'Only when one of them crashes'],
      why: 'Two servers may both believe that they are the primary, because news takes time. A majority for writes lets only one of them act.',
    }),
    calculation('tolerated', (random) => {
      const nodes = random.pick([3, 4, 5, 6, 7, 8]);
      const majority = Math.floor(nodes / 2) + 1;
      return {
        prompt: `Writes and promotions each need a majority of ${nodes} servers. How many servers can be cut off while the rest goes on?`,
        value: nodes - majority,
        unit: 'servers',
        why: `A majority of ${nodes} is ${majority}.`,
      };
    }),
    design('paged', {
      prompt: 'You are paged: two primaries are taking writes. What do you do first?',
      right: 'Stop the writes to one, and keep its data',
      wrong: ['Repair the network, so that they merge', 'Restart both', 'Copy the newer one over the older one'],
      why: 'Every further write makes it worse. Histories do not merge by themselves, and that side has writes that exist nowhere else, perhaps only in memory.',
    }),
  ],
});
