/** CAP: a replica on the small side of a partition is asked for a value that the large side has changed. */
import { lightCone } from '../../../src/verdicts/report/index.ts';
import { during, split } from '../../lab/model/story.ts';
import quorum from '../../lab/protocols/quorum.ts';
import { defineLesson, judged, type Variant } from '../model/lesson.ts';
import { calculation, design, recall } from '../model/question.ts';
import { type Clip, named, operationOf, runClip } from '../model/runs.ts';

function run(reads: number): Clip {
  const story = {
    settings: { copies: 5, reads, writes: 3 },
    faults: during(1200, 5000, split([2, 3], 5)),
    operations: [
      { atMs: 400, node: 'n1', f: 'write', value: 1 },
      { atMs: 1500, node: 'n5', f: 'write', value: 2 },
      { atMs: 2400, node: 'n3', f: 'read' },
    ],
  };
  return runClip(quorum, story, { selected: 3, fromMs: 200, pauseMs: 2350, endMs: reads === 1 ? 3000 : 5500 });
}

/** Each store is judged by the one of the two properties that it promises. */
function variant(rule: string, clip: Clip, promise: 'available' | 'consistent'): Variant {
  const { outcome, result, took } = operationOf(clip, -1);
  const verdict =
    promise === 'available'
      ? judged(outcome === 'ok', 'Promise kept: available, not consistent', 'Promise broken')
      : judged(outcome !== 'ok' || result === '2', 'Promise kept: consistent, not available', 'Promise broken');
  return { rule, result: outcome === 'ok' ? `x = ${result}` : 'No value', detail: `after ${took}`, verdict, shows: clip };
}

export default defineLesson({
  exercise() {
    const [available, consistent] = [run(1), run(3)];
    const [read, refused] = [operationOf(available, -1), operationOf(consistent, -1)];
    return {
      situation: [
        `Five replicas hold x = 1. The network splits, and a client of ${named(available, 5)} writes x = 2 on the larger side.`,
        `This store promises that every running replica answers every read. ${named(available, 3)} is on the smaller side.`,
      ],
      question: 'After the write is acknowledged, a client reads from n3. What does it get?',
      options: [
        { label: 'x = 2', note: 'the acknowledged value', right: read.result === '2' },
        { label: 'x = 1', note: 'the old value', right: read.result === '1' },
        { label: 'An error', note: 'n3 notices the split', right: read.outcome !== 'ok' },
      ],
      explanation: [
        `The write is outside n3’s light cone. To n3, this run looks exactly like one in which nobody wrote. It must answer, so after ==${read.took}== it says x = 1.`,
        `The only other choice is not to answer. With a rule that reads must hear from a majority, the client waits ==${refused.took}== and gets no value.`,
        'That is the CAP theorem: **during a partition**, a store cannot both answer at every node and act like a single copy (be linearizable). It is not “pick two of three”, because you do not get to pick whether the network fails.',
      ],
      variants: [
        variant('Any replica answers alone', available, 'available'),
        variant('A read waits for a majority', consistent, 'consistent'),
      ],
      facts: {
        'both writes are acknowledged before the read': [0, 1].every((i) => {
          const { outcome, endUs } = operationOf(available, i);
          return outcome === 'ok' && (endUs ?? 0) < available.pauseUs;
        }),
        'the write is outside the light cone of n3':
          (lightCone(available.run.recording, 3, available.endUs)[4] ?? 0) < operationOf(available, 1).startUs,
        'the replica that answers alone gives the old value': read.result === '1',
        'the read that waits for a majority gets no value': refused.outcome !== 'ok',
      },
    };
  },
  atWork: {
    text: 'Choose for each kind of data, before the partition chooses for you. The planner says what the loss of a region stops:',
    file: {
      name: 'shop.yaml',
      text: 'plan: 1\nname: shop\nprotocol: raft\nnodes: { frankfurt: 3, virginia: 2 }\nclients: { frankfurt: 1, virginia: 1 }\n',
    },
    command: 'npx lightcone plan shop.yaml --lose frankfurt',
    prints: 'shop without frankfurt: nothing can be written.',
  },
  questions: [
    recall('statement', {
      prompt: 'What does the CAP theorem say?',
      right: 'During a partition, a store cannot be both linearizable and available at every node',
      wrong: [
        'A store picks any two of consistency, availability and partition tolerance, at all times',
        'A consistent store stops on both sides of every partition',
        'A store that stays available during a partition loses the writes of one side when it heals',
      ],
      why: 'The choice arises only while messages are lost, and a side with a majority can go on consistently.',
    }),
    calculation('refused', (random) => {
      const [nodes, perNode] = [random.pick([5, 7, 9]), random.pick([100, 200, 400])];
      const cutOff = 1 + random.below((nodes - 1) / 2);
      return {
        prompt: `Each of ${nodes} replicas gets ${perNode} reads a second, and a read needs a majority. A partition separates ${cutOff} of them from the rest. If clients cannot switch replicas, how many reads fail?`,
        value: cutOff * perNode,
        unit: 'a second',
        why: `The other ${nodes - cutOff} are a majority and go on. Only the smaller side fails: ${cutOff} × ${perNode}.`,
      };
    }),
    design('per-data', {
      prompt: 'A shop runs in two regions, and the link between them fails. Which operation should stop on the side without a majority?',
      right: 'Selling the last ticket for a seat',
      wrong: ['Showing product descriptions', 'Adding an item to a customer’s wish list', 'Counting page views'],
      why: 'A seat that was sold twice cannot be merged afterwards. The others can be stale for a while, or be merged later.',
    }),
  ],
});
