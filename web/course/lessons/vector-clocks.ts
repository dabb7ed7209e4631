/** Vector clocks: a message arrives before one that was sent earlier, and its clock says whether it depends on that one. */
import { compareVectors, type VersionVector } from '../../../src/base/clocks/index.ts';
import { during, oneWay } from '../../lab/model/story.ts';
import causalBroadcast from '../../lab/protocols/causal-broadcast.ts';
import { duration } from '../../shared/drawing.ts';
import { defineLesson, type Variant } from '../model/lesson.ts';
import { calculation, design, recall } from '../model/question.ts';
import { type Clip, runClip, stateOf, verdictOf } from '../model/runs.ts';

const FIRST_MS = 300;

const vectorOf = (text: string): VersionVector => new Map((text.match(/\d+/g) ?? []).map((count, i) => [`n${i + 1}`, Number(count)]));

/** When n3 first shows the message. */
const shownUs = ({ run }: Clip, text: string): number =>
  run.recording.nodes[2]?.states.find(({ entries }) => entries?.some((entry) => entry.text === text && entry.settled))?.atUs ?? Number.NaN;

const showsFirst = (clip: Clip): boolean => shownUs(clip, 'm2') < shownUs(clip, 'm1');

function variant(rule: string, clip: Clip): Variant {
  return { rule, result: showsFirst(clip) ? 'm2, then m1' : 'm1, then m2', verdict: verdictOf(clip), shows: clip };
}

export default defineLesson({
  knobs: { when: { label: 'n2 writes', choices: ['after m1 arrives', 'before'] } },
  exercise({ when }) {
    const secondMs = FIRST_MS + (when === 'before' ? 30 : 300);
    const story = {
      nodes: 3,
      faults: during(200, 900, [oneWay(1, 3)]),
      operations: [
        { atMs: FIRST_MS, node: 'n1', f: 'send', value: 1 },
        { atMs: secondMs, node: 'n2', f: 'send', value: 2 },
      ],
    };
    const framing = { selected: 3, pauseMs: secondMs + 20, endMs: 2000, showsValues: true };
    const clip = runClip(causalBroadcast, story, framing);
    const hasty = runClip(causalBroadcast, { ...story, mutant: 'names-own-only' }, framing);
    const [first = '', second = ''] = [1, 2].map((node) => stateOf(clip, node, clip.pauseUs).value);
    const order = compareVectors(vectorOf(first), vectorOf(second));
    const arrivedUs = shownUs(hasty, 'm2');
    return {
      situation: [
        'Each node counts the messages that it has seen from n1, n2 and n3. These three numbers are its **vector clock**, and every message carries them.',
        `n1 posts m1 with ==${first}==, but the copy for n3 is lost. ${secondMs - FIRST_MS} ms later, n2 posts m2 with ==${second}==.`,
      ],
      question: `m2 reaches n3, whose clock is ${stateOf(clip, 3, clip.pauseUs).value}. What does n3 do?`,
      options: [
        { label: 'Shows it', note: 'at once', right: showsFirst(clip) },
        { label: 'Holds it', note: 'until m1 has arrived', right: shownUs(clip, 'm2') >= shownUs(clip, 'm1') },
        { label: 'Drops it', note: 'it is out of order', right: Number.isNaN(shownUs(clip, 'm2')) },
      ],
      explanation: [
        order === 'before'
          ? `The first number of ${second} says that n2 had seen a message from n1, so m2 may be an answer to it. n3 has not seen that one. It holds m2 for ==${duration(shownUs(clip, 'm2') - arrivedUs)}==, until a repair brings m1.`
          : `m1 was sent first, but ${second} shows that n2 had not seen it. Neither clock covers the other: the messages are ==concurrent==, and n3 has nothing to wait for.`,
        'One event came before another if its clock is nowhere larger. That is only a partial order. Vector clocks detect that two writes are concurrent, but to merge them you still need a rule.',
      ],
      variants: [variant('Wait for a message’s causes', clip), variant('Keep only each sender’s order', hasty)],
      facts: {
        'the clocks are ordered exactly if n2 had seen m1': order === (when === 'before' ? 'concurrent' : 'before'),
        'n3 waits exactly if they are ordered': showsFirst(clip) === (order === 'concurrent'),
        'both messages are shown in the end': Math.max(shownUs(clip, 'm1'), shownUs(clip, 'm2')) < clip.endUs,
        'not waiting breaks a rule exactly if they are ordered': (verdictOf(hasty).violation !== null) === (order === 'before'),
      },
    };
  },
  atWork: {
    text: 'Before one version of a record replaces another, ask whether its writer had seen that one:',
    file: {
      name: 'conflict.mjs',
      text: `import { compareVectors, nextVector }
  from 'lightcone/clocks';

const saved = nextVector(new Map(), 'server');
const phone = nextVector(saved, 'phone');
const laptop = nextVector(saved, 'laptop');
console.log(compareVectors(saved, phone));
console.log(compareVectors(phone, laptop));`,
    },
    command: 'node conflict.mjs',
    prints: 'before\nconcurrent',
  },
  questions: [
    recall('compare', {
      prompt: 'Two events have the vector clocks [2 1 0] and [1 3 0]. How are they related?',
      right: 'They are concurrent: neither could know of the other',
      wrong: [
        'The first came before the second, because its sum is smaller',
        'The second came before the first',
        'They happened at the same instant',
      ],
      why: 'Each has a number that is larger than the other’s. Concurrent says nothing about the time of day.',
    }),
    calculation('missing', (random) => {
      const own = [1, 2, 3].map(() => random.below(6));
      const other = [1, 2, 3].map(() => random.below(9));
      const gaps = other.map((count, i) => Math.max(0, count - (own[i] ?? 0)));
      return {
        prompt: `Your vector clock is [${own.join(' ')}], and a peer’s is [${other.join(' ')}]. How many messages has the peer seen that you have not?`,
        value: gaps.reduce((sum, gap) => sum + gap, 0),
        unit: 'messages',
        why: `Count only where the peer is ahead: ${gaps.join(' + ')}.`,
      };
    }),
    design('siblings', {
      prompt: 'Two versions of a document have concurrent vector clocks, and no edit may be lost. What should the store do?',
      right: 'Keep both, until a merge rule or a user combines them',
      wrong: [
        'Keep the one with the later timestamp, from synchronised clocks',
        'Keep the one whose clock has the larger sum',
        'Keep the one that arrived last',
      ],
      why: 'Neither writer saw the other’s edit, so any rule that picks one version loses an edit.',
    }),
  ],
});
