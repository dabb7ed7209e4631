/** Split brain: a Raft leader that was replaced is asked for a value. */
import { lightCone } from '../../../src/verdicts/report/index.ts';
import { during, split } from '../../lab/model/story.ts';
import raft from '../../lab/protocols/raft.ts';
import { duration } from '../../shared/drawing.ts';
import { defineLesson, type Variant } from '../model/lesson.ts';
import { calculation, design, recall } from '../model/question.ts';
import { type Clip, named, nodesWhere, operationOf, runClip, stateOf, verdictOf } from '../model/runs.ts';

const story = {
  seed: 35,
  faults: during(1900, 3100, split([2, 3], 5)),
  operations: [
    { atMs: 1100, node: 'n3', f: 'write', value: 1 },
    { atMs: 2950, node: 'n5', f: 'write', value: 2 },
    { atMs: 3550, node: 'n3', f: 'read' },
  ],
};
const framing = { offending: 2, selected: 3, fromMs: 1000, pauseMs: 3500, endMs: 4500 };

function variant(rule: string, clip: Clip): Variant {
  const { outcome, result, took } = operationOf(clip, -1);
  return { rule, result: outcome === 'ok' ? `x = ${result}` : 'Timed out', detail: `after ${took}`, verdict: verdictOf(clip), shows: clip };
}

export default defineLesson({
  exercise() {
    const clip = runClip(raft, story, framing);
    const hasty = runClip(raft, { ...story, mutant: 'stale-read-index' }, framing);
    const read = operationOf(clip, -1);
    const cone = lightCone(clip.run.recording, 3, clip.endUs);
    const confirming = cone.slice(0, 5).filter((newsUs) => newsUs >= read.startUs).length;
    return {
      situation: [
        `A partition leaves the leader, ${named(clip, 3)}, with one follower. The other three nodes make ${named(clip, 5)} their leader and commit x = 2. No message about this crosses the partition.`,
      ],
      question: 'How does a read of x at n3 end?',
      options: [
        { label: 'x = 1', note: 'from n3’s own copy', right: read.result === '1' },
        { label: 'x = 2', note: 'as committed by n5', right: read.result === '2' },
        { label: 'It times out', note: 'n3 never replies', right: read.outcome !== 'ok' },
      ],
      explanation: [
        `The copy at n3 says x = 1. But n3 has heard nothing from n5 for ==${duration(clip.endUs - (cone[4] ?? 0))}==, and a newer write could have been committed in that time.`,
        `Raft therefore holds each read until more than half of the nodes have acknowledged the leader again. Counting its own, n3 collects ==${confirming} of the 3== acknowledgements that it needs, so the read times out and no outdated value is returned.`,
      ],
      variants: [variant('Reads confirmed by a majority', clip), variant('Reads served without a check', hasty)],
      facts: {
        'n3 and n5 both believe that they lead': nodesWhere(clip, ({ leads }) => leads === true, clip.pauseUs).join() === '3,5',
        'x = 2 is acknowledged before the question':
          (operationOf(clip, 1).endUs ?? 0) < clip.pauseUs && operationOf(clip, 1).outcome === 'ok',
        'n3 holds x = 1': stateOf(clip, 3).value === 'x = 1',
        'the read gets no answer, and no majority confirms it': read.outcome !== 'ok' && confirming < 3,
        'the read without a check breaks linearizability': verdictOf(hasty).text.includes('linearizability'),
      },
    };
  },
  atWork: {
    text: 'Test your reads while the leader is cut off. This search finds the bug in a leader that skips the check:',
    command: 'npx lightcone simulate raft --mutant stale-read-index --seeds 20',
    prints: 'VIOLATION  read-confirmed',
    exitCode: 1,
  },
  questions: [
    recall('confirm', {
      prompt: 'Why does a Raft leader contact a majority before it answers a read?',
      right: 'It may have been replaced without knowing',
      wrong: ['It stores only a part of the data itself', 'To spread the load of reads', 'To detect corrupt disks'],
      why: 'A new leader needs a majority too. If a majority still follows the old one, no new leader can have acknowledged a write before the read began.',
    }),
    calculation('confirmations', (random) => {
      const nodes = random.pick([3, 4, 5, 6, 7, 9]);
      const others = Math.floor(nodes / 2);
      return {
        prompt: `A leader of ${nodes} voting nodes gets a read. How many other nodes must confirm that it still leads?`,
        value: others,
        unit: 'nodes',
        why: `A majority of ${nodes} is ${others + 1}, and the leader counts itself.`,
      };
    }),
    design('fencing', {
      prompt:
        'A worker holds a lock, pauses for a minute, and writes to storage after another worker has taken the lock. What stops that write?',
      right: 'The storage rejects writes with an older lock number than it has seen',
      wrong: [
        'The worker checks that it still holds the lock, immediately before each of its writes',
        'A longer lease',
        'Clocks that are better synchronised',
      ],
      why: 'The old holder is the last to know, and it can pause right after any check. Only the receiver of the write can compare fencing tokens.',
    }),
  ],
});
