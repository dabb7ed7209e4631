/** The shopping cart: two devices change one item offline, and three merge rules give their results. */
import type { LabProtocol } from '../../lab/model/lab-protocol.ts';
import { during, split } from '../../lab/model/story.ts';
import cart from '../../lab/protocols/cart.ts';
import { defineLesson, type Variant } from '../model/lesson.ts';
import { calculation, design, recall } from '../model/question.ts';
import { type Clip, runClip, stateOf } from '../model/runs.ts';
import addWinsCart from '../protocols/add-wins-cart.ts';

function run(protocol: LabProtocol, f: string, mutant?: string): Clip {
  const story = {
    nodes: 2,
    faults: during(800, 1500, split([1], 2)),
    operations: [
      { atMs: 300, node: 'n1', f: 'add', key: 'milk' },
      { atMs: 1100, node: 'n1', f, key: 'milk' },
      { atMs: 1500, node: 'n2', f: 'add', key: 'milk' },
    ],
    ...(mutant !== undefined && { mutant }),
  };
  return runClip(protocol, story, { selected: 2, pauseMs: 2100, endMs: 2950, showsValues: true });
}

const milkIn = (clip: Clip, node = 2, atUs = clip.endUs): number => Number(/×(\d+)/.exec(stateOf(clip, node, atUs).value ?? '')?.[1] ?? 0);
const inWords = (count: number): string => (count === 0 ? 'No milk' : `${count} milk`);

function variant(rule: string, clip: Clip, verdict: Variant['verdict']): Variant {
  return { rule, result: inWords(milkIn(clip)), verdict, shows: clip };
}

export default defineLesson({
  knobs: { phone: { label: 'Offline, the phone', choices: ['removes the milk', 'adds one too'] } },
  exercise({ phone }) {
    const removes = phone === 'removes the milk';
    const f = removes ? 'remove' : 'add';
    const [clip, addWins, naive] = [run(cart, f), run(addWinsCart, f), run(cart, f, 'naive')];
    const allCounted = { verdict: 'pass', text: 'Every addition counts' } as const;
    return {
      situation: [
        `Your phone (n1) and your laptop (n2) share a cart with one milk. The phone goes offline and ${phone}. Meanwhile the laptop adds one.`,
        'The cart keeps a quantity for each device, and shows their sum. A removal wins over an addition that it has not seen.',
      ],
      question: 'What is in the cart once they are in touch again?',
      options: [0, 1, 2, 3].map((count) => ({ label: inWords(count), right: milkIn(clip) === count })),
      explanation: [
        removes
          ? `Both devices end with ==${inWords(milkIn(clip)).toLowerCase()}==. They agree, but the laptop’s addition is gone without notice. An add-wins cart removes only what the phone had seen, and keeps ==${milkIn(addWins)}==. Which is right is a product decision.`
          : `Each device changes only its own quantity, so a merge can take the larger figure for each, and the sum is ==${milkIn(clip)}==. With one quantity for the whole user, both devices say ${milkIn(naive, 1, naive.pauseUs)}, and the larger is still ==${milkIn(naive)}==.`,
        'A merge that gives the same result in any order, however often it is repeated, makes a **CRDT**. It guarantees that copies agree. It does not guarantee that they agree on what the user meant.',
      ],
      variants: [
        variant('A removal wins', clip, removes ? { verdict: 'unknown', text: 'Drops the new milk' } : allCounted),
        variant('An addition wins', addWins, removes ? { verdict: 'pass', text: 'Keeps only the new milk' } : allCounted),
        variant('One quantity: the larger wins', naive, {
          verdict: 'violation',
          text: removes ? 'Removed milk comes back' : 'Loses an addition',
        }),
      ],
      facts: {
        'the devices agree in the end': [clip, addWins, naive].every((each) => milkIn(each, 1) === milkIn(each, 2)),
        'they have not merged before the question':
          milkIn(clip, 1, clip.pauseUs) === (removes ? 0 : 2) && milkIn(clip, 2, clip.pauseUs) === 2,
        'the three rules give what their cards say':
          [clip, addWins, naive].map((each) => milkIn(each)).join() === (removes ? '0,1,2' : '3,3,2'),
      },
    };
  },
  atWork: {
    text: 'Choose the rule when you create the cart. With `loses`, a removal loses against what it has not seen:',
    file: {
      name: 'cart.mjs',
      text: `import { Cart } from 'lightcone/crdt';

const rule = { deletion: 'loses' };
const phone = new Cart('phone', rule);
const laptop = new Cart('laptop', rule);
laptop.merge(phone.add('milk'));
const removed = phone.remove('milk'); // offline
phone.merge(laptop.add('milk'));
laptop.merge(removed);
console.log(phone.value, laptop.value);`,
    },
    command: 'node cart.mjs',
    prints: "Map(1) { 'milk' => 1 } Map(1) { 'milk' => 1 }",
  },
  questions: [
    recall('guarantee', {
      prompt: 'What does a CRDT guarantee?',
      right: 'Replicas that have received the same changes have the same state',
      wrong: [
        'Every read returns the newest write',
        'A user’s change stays in effect, whatever others did meanwhile',
        'A quantity never exceeds the stock',
      ],
      why: 'It promises convergence. Freshness, intent and limits across replicas are other matters.',
    }),
    calculation('merge', (random) => {
      const [phone, laptop] = [1 + random.below(4), 1 + random.below(4)];
      const [newPhone, newLaptop] = [phone + 1 + random.below(3), laptop + 1 + random.below(3)];
      return {
        prompt: `A cart keeps a quantity for each device. One copy has phone: ${newPhone}, laptop: ${laptop}. The other has phone: ${phone}, laptop: ${newLaptop}. Nothing was removed. What is the total after a merge?`,
        value: newPhone + newLaptop,
        unit: 'items',
        why: `Take the larger figure for each device, and add them: ${newPhone} + ${newLaptop}.`,
      };
    }),
    design('limit', {
      prompt: 'Which of these cannot be kept by replicas that accept changes offline and merge later?',
      right: 'A user name belongs to at most one account',
      wrong: ['A counter has every like', 'A list has every tag that anybody added', 'A leaderboard has each player’s best score'],
      why: 'Two replicas can each give the name away, and no merge makes both answers true. That needs agreement first.',
    }),
  ],
});
