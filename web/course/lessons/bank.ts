/** Event sourcing: two branches pay out from one account while they are cut off, and then merge events or balances. */
import { during, split } from '../../lab/model/story.ts';
import { defineLesson, judged, type Variant } from '../model/lesson.ts';
import { calculation, design, recall } from '../model/question.ts';
import { type Clip, named, operationOf, runClip, stateOf } from '../model/runs.ts';
import bankBranches, { dollars } from '../protocols/bank-branches.ts';

const [DEPOSIT, NORTH] = [100, 80];

function run(events: boolean, south: number): Clip {
  const story = {
    nodes: 2,
    settings: { events },
    faults: during(900, 1500, split([1], 2)),
    operations: [
      { atMs: 250, node: 'n1', f: 'deposit', value: DEPOSIT },
      { atMs: 1100, node: 'n1', f: 'withdraw', value: NORTH },
      { atMs: 1500, node: 'n2', f: 'withdraw', value: south },
    ],
  };
  return runClip(bankBranches, story, { selected: 2, pauseMs: 2200, endMs: 3200, showsValues: true });
}

const balanceOf = (clip: Clip, node = 1): string => stateOf(clip, node).value ?? '';

export default defineLesson({
  knobs: { south: { label: 'Dollars withdrawn at South', choices: [10, 40, 70], initial: 70 } },
  exercise({ south }) {
    const [clip, overwriting] = [run(true, south), run(false, south)];
    const owed = DEPOSIT - NORTH - south;
    const variant = (rule: string, each: Clip): Variant => ({
      rule,
      result: balanceOf(each),
      verdict: judged(balanceOf(each) === dollars(owed), 'Every dollar is accounted for', `${dollars(NORTH)} left without a trace`),
      shows: each,
    });
    return {
      situation: [
        `An account holds ${dollars(DEPOSIT)}. The line between two branches fails, and both stay open. ${named(clip, 1)} pays out ${dollars(NORTH)}, and then ${named(clip, 2)} pays out ${dollars(south)}.`,
        'This bank stores no balance. It stores what happened, as events that are never changed.',
      ],
      question: 'What is the balance once the line is back?',
      options: [
        { label: dollars(DEPOSIT - south), note: 'the later withdrawal wins' },
        { label: dollars(DEPOSIT - NORTH), note: 'the later one is undone' },
        { label: dollars(owed), note: 'both count' },
      ].map((option) => ({ ...option, right: option.label === balanceOf(clip) })),
      explanation: [
        `To merge is to take all events from both sides. Each branch now has ==${stateOf(clip, 1).role}==, and adds them up to ==${balanceOf(clip)}==. A bank that keeps the newest balance shows ==${balanceOf(overwriting)}==, and has forgotten what North paid.`,
        `${owed < 0 ? 'The events did not prevent the overdraft. They made it visible' : 'This time the money was enough, but neither branch could know that. Events make an overdraft visible'}, so that a new event, such as a fee, can answer it. To **prevent** it, the branches must coordinate. The simplest way is that one place decides for each account, and a branch that cannot reach it refuses.`,
      ],
      variants: [variant('Keep every event', clip), variant('Keep the newest balance', overwriting)],
      facts: {
        'both withdrawals are paid': [1, 2].every((i) => operationOf(clip, i).result === 'done'),
        'the branches agree in the end': [clip, overwriting].every((each) => balanceOf(each, 1) === balanceOf(each, 2)),
        'the events add up': balanceOf(clip) === dollars(owed) && stateOf(clip, 1).role === '3 events',
        'the newest balance forgets North’s withdrawal': balanceOf(overwriting) === dollars(DEPOSIT - south),
      },
    };
  },
  atWork: {
    text: 'With one store for the account, `expectedVersion` refuses a withdrawal that was decided on an old balance:',
    file: {
      name: 'bank.mjs',
      text: `import { memoryEventStore } from 'lightcone/events';

const store = memoryEventStore();
const book = (data, expectedVersion) =>
  store.append('ann', [{ type: 'Booked', data }],
    { expectedVersion });

await book(100, 0);
await book(-80, 1);
await book(-70, 1).catch((e) => console.log(e.code));`,
    },
    command: 'node bank.mjs',
    prints: 'LC_CONFLICT',
  },
  questions: [
    recall('correction', {
      prompt: 'An event-sourced bank has booked a wrong amount. How is that corrected?',
      right: 'By a new event that compensates for it',
      wrong: ['By editing the wrong event', 'By deleting the wrong event on all replicas', 'By overwriting the balance'],
      why: 'The history stays whole, so every earlier balance can still be computed and explained.',
    }),
    calculation('exposure', (random) => {
      const [branches, balance] = [2 + random.below(4), 100 * (1 + random.below(9))];
      return {
        prompt: `An account holds ${dollars(balance)}. ${branches} branches are cut off from each other, and each pays out up to the balance that it knows. By how much can the account be overdrawn?`,
        value: (branches - 1) * balance,
        unit: 'dollars',
        why: `Each of the ${branches} can pay ${dollars(balance)}, and the account covers one of them.`,
      };
    }),
    design('escrow', {
      prompt: 'Branches must pay out while they are offline, and an account must never be overdrawn. What works?',
      right: 'Divide the balance among the branches in advance, and let each spend only its share',
      wrong: [
        'Merge the events more often',
        'Give each event a precise timestamp',
        'Let each branch check every withdrawal against the last balance that it has received',
      ],
      why: 'The branches agree before the partition, so none needs news during it. The price is that a branch may refuse money that exists.',
    }),
  ],
});
