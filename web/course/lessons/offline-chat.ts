/** The offline chat: three messages, one phone without a connection and one with a slow clock, in three orders. */
import { during, split } from '../../lab/model/story.ts';
import { defineLesson, judged, type Variant } from '../model/lesson.ts';
import { calculation, design, recall } from '../model/question.ts';
import { type Clip, named, runClip, stateOf } from '../model/runs.ts';
import groupChat, { BEN_IS_SLOW_MS, type ChatOrder } from '../protocols/group-chat.ts';

function run(order: ChatOrder): Clip {
  const story = {
    nodes: 3,
    settings: { order },
    faults: during(200, 2200, split([3], 3)),
    operations: [
      { atMs: 450, node: 'n1', f: 'say', key: 'Lunch?' },
      { atMs: 1000, node: 'n3', f: 'say', key: 'Late' },
      { atMs: 1550, node: 'n2', f: 'say', key: 'Yes' },
    ],
  };
  return runClip(groupChat, story, { selected: 3, pauseMs: 2200, endMs: 3200 });
}

const screenOf = (clip: Clip, node: number): string => stateOf(clip, node).value ?? '';
const allAgree = (clip: Clip): boolean => [1, 2].every((node) => screenOf(clip, node) === screenOf(clip, 3));
const answerFollows = (clip: Clip): boolean => /Lunch\?.*Yes/.test(screenOf(clip, 3));
const spaced = (screen: string): string => screen.replaceAll(', ', ' · ');

function variant(rule: string, clip: Clip): Variant {
  const fault = allAgree(clip) ? 'The answer comes first' : 'The phones differ';
  return {
    rule,
    result: spaced(screenOf(clip, 3)),
    verdict: judged(allAgree(clip) && answerFollows(clip), 'One order, and it makes sense', fault),
    shows: clip,
  };
}

export default defineLesson({
  exercise() {
    const [clip, byWall, byArrival] = [run('hybrid clock'), run('wall clock'), run('arrival')];
    const slow = `${BEN_IS_SLOW_MS / 1000} seconds`;
    return {
      situation: [
        `${named(clip, 1)} asks “Lunch?”. ${named(clip, 3)}, offline in a tunnel, writes “Late”. Then ${named(clip, 2)} answers Ana with “Yes”, on a phone whose clock is ${slow} slow.`,
        'The chat sorts by a **hybrid clock**: a message gets its phone’s time, but always later than everything that phone has seen.',
      ],
      question: 'What does Cem see after the tunnel?',
      options: ['Lunch?, Late, Yes', 'Lunch?, Yes, Late', 'Yes, Lunch?, Late', 'Late, Lunch?, Yes'].map((screen) => ({
        label: spaced(screen),
        right: screen === screenOf(clip, 3),
      })),
      explanation: [
        `All three phones show ==${spaced(screenOf(clip, 3))}==. Ben had seen the question, so his answer is stamped just after it, whatever his clock says.`,
        '“Late” was really written before “Yes”, but neither author knew of the other’s message, so nobody is misled. A chat needs one order for all, with answers after their questions. It does not need the true order, and no phone could know it.',
        `By wall clocks, Ben answers before Ana asks. By arrival, Cem sees ==${spaced(screenOf(byArrival, 3))}==, and the others something else.`,
      ],
      variants: [variant('Sort by hybrid clock', clip), variant('Sort by wall clock', byWall), variant('Sort by arrival', byArrival)],
      facts: {
        'the hybrid clock gives one order, with the answer right after the question':
          allAgree(clip) && screenOf(clip, 3) === 'Lunch?, Yes, Late',
        'Cem has only his own message before the question': stateOf(clip, 3, clip.pauseUs).value === 'Late',
        'by wall clocks the answer comes first': allAgree(byWall) && !answerFollows(byWall),
        'by arrival both others differ from Cem': [1, 2].every((node) => screenOf(byArrival, node) !== screenOf(byArrival, 3)),
      },
    };
  },
  atWork: {
    text: '`MessageLog` sorts this way, and shows a message once however often it arrives:',
    file: {
      name: 'chat.mjs',
      text: `import { HybridClock } from 'lightcone/clocks';
import { MessageLog } from 'lightcone/crdt';

const phone = (name, slowMs) => new MessageLog(name,
  new HybridClock({ now: () => Date.now() - slowMs }));
const ana = phone('ana', 0);
const ben = phone('ben', 30_000);
ben.merge(ana.add('Lunch?'));
ana.merge(ben.add('Yes'));
for (const { value } of ana.value) console.log(value);`,
    },
    command: 'node chat.mjs',
    prints: 'Lunch?\nYes',
  },
  questions: [
    recall('promise', {
      prompt: 'What does sorting by a hybrid clock guarantee?',
      right: 'A message comes after every message that its author had seen',
      wrong: [
        'Messages stand in the order in which they were really written',
        'A message never appears above one that is already shown',
        'The clocks of the phones agree',
      ],
      why: 'It respects causes. Messages whose authors did not know of each other are sorted by clocks that may be wrong.',
    }),
    calculation('skew', (random) => {
      const [slow, after] = [20 + 5 * random.below(8), 2 + random.below(12)];
      return {
        prompt: `Ana’s clock is right, and Ben’s is ${slow} seconds slow. He answers ${after} seconds after she asks. By their wall clocks, how long before the question is the answer?`,
        value: slow - after,
        unit: 'seconds',
        why: `${slow} − ${after}. Any answer that is quicker than the difference between the clocks is sorted before its question.`,
      };
    }),
    design('catch-up', {
      prompt: 'A phone reconnects after three days, during which others also wrote offline. What should it ask for?',
      right: 'For each author, everything after the last message that it has from that author',
      wrong: [
        'Everything, from any author, with a later timestamp than the newest message that it has',
        'The last 100 messages',
        'Everything that is sent from now on',
      ],
      why: 'Messages that were written offline arrive late with old times, so a single timestamp skips them. A count for each author does not.',
    }),
  ],
});
