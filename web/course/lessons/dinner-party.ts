/** Stale news: five friends pass on a change of plan by phone, and the learner chooses the order of the calls. */

import { pairs } from '../../../src/base/core/index.ts';
import { lightCone } from '../../../src/verdicts/report/index.ts';
import { defineLesson, judged, type Variant } from '../model/lesson.ts';
import { calculation, design, recall } from '../model/question.ts';
import { type Clip, named, namesOf, nodesWhere, runClip, withLie } from '../model/runs.ts';
import dinnerParty from '../protocols/dinner-party.ts';
import { friends } from '../protocols/small-protocol.ts';

const turns = ['first', 'second', 'third', 'last'] as const;
type Turn = (typeof turns)[number];
const CHOICE_MS = 200;

/** Each call by its caller, who calls the next friend. */
const callers = (turn: Turn): readonly number[] => [1, 2, 4].toSpliced(turns.indexOf(turn), 0, 3);

function run(turn: Turn): Clip {
  const calls = callers(turn).map((caller, i) => ({ atMs: 900 + 700 * i, node: `n${caller}`, f: 'call', key: friends[caller] ?? '' }));
  const operations = [{ atMs: CHOICE_MS, node: 'n1', f: 'choose', key: 'sushi' }, ...calls];
  return runClip(dinnerParty, { operations }, { selected: 5, pauseMs: 800, endMs: 3700, showsValues: true });
}

const goingTo = (clip: Clip, place: string): readonly number[] => nodesWhere(clip, ({ value }) => value === place);

function variant(rule: string, clip: Clip): Variant {
  const { length } = goingTo(clip, 'sushi');
  const elsewhere = ['pizza', 'tacos'].flatMap((place) =>
    goingTo(clip, place).length > 0 ? `${goingTo(clip, place).length} at ${place}` : [],
  );
  return {
    rule,
    result: `${length} of 5`,
    detail: 'at sushi',
    verdict: judged(length === 5, 'All at one table', elsewhere.join(', ')),
    shows: clip,
  };
}

export default defineLesson({
  knobs: { turn: { label: 'Cem calls Dee', choices: turns, initial: 'second' } },
  exercise({ turn }) {
    const otherTurn = turn === 'third' ? 'second' : 'third';
    const [clip, other] = [run(turn), run(otherTurn)];
    const lying = withLie(run('third'), { applies: ({ from, to }) => from === 3 && to === 4, isTold: (text) => text.endsWith('tacos') });
    const [informed, stale] = [goingTo(clip, 'sushi'), goingTo(clip, 'pizza')];
    const reached = [1, 2, 3, 4, 5].filter((node) => (lightCone(clip.run.recording, node, clip.endUs)[0] ?? 0) > CHOICE_MS * 1000);
    const calls = callers(turn).map((caller) => `${friends[caller - 1]} calls ${friends[caller]}`);
    return {
      situation: [
        `Five friends have agreed on pizza. Then ${named(clip, 1)} finds the place closed, and chooses sushi. There is no group chat, only one call at a time, after which both know the newer plan.`,
        `In this order: ${calls.join(', ')}.`,
      ],
      question: 'How many turn up for sushi?',
      options: [2, 3, 4, 5].map((count) => ({ label: count === 5 ? 'All 5' : `${count} friends`, right: informed.length === count })),
      explanation: [
        stale.length === 0
          ? 'Each call began after its caller had the news, so an unbroken chain leads from Ana’s choice to Eli. Swap two neighbouring calls, and it breaks.'
          : `Everybody was on the phone, but ==${namesOf(clip, stale)}== heard only old news, and old news sounds exactly like fresh news.`,
        'You can know of an event only if a chain of messages leads from it to you, each sent after the one before arrived. The diagram has a line for each friend, with time running to the right. The amber area is everything with such a chain to Eli: his **past light cone**. Every cache, replica and dashboard has one.',
        `Inside the cone, news can still be false. When Cem lies, ==${namesOf(lying, goingTo(lying, 'tacos'))}== go for tacos, and are just as sure.`,
      ],
      variants: [variant(`Cem calls ${turn}`, clip), variant(`Cem calls ${otherTurn}`, other), variant('Cem calls third, and lies', lying)],
      facts: {
        'exactly those know whose light cone holds the choice': reached.join() === informed.join(),
        'all know only if Cem calls third': (stale.length === 0) === (turn === 'third'),
        'the lie reaches Dee and Eli': goingTo(lying, 'tacos').join() === '4,5',
      },
    };
  },
  atWork: {
    text: 'Send a version with every copy of your data. A client that has seen a newer one can then tell that an answer is old:',
    file: {
      name: 'stale.mjs',
      text: `import { compareVectors } from 'lightcone/clocks';

const answer = new Map([['primary', 1]]);
const lastSeen = new Map([['primary', 2]]);
if (compareVectors(answer, lastSeen) === 'before')
  console.log('stale: ask another replica');`,
    },
    command: 'node stale.mjs',
    prints: 'stale: ask another replica',
  },
  questions: [
    recall('cone', {
      prompt: 'When can a node know of an event on another node?',
      right: 'When a chain of messages, in order of time, leads from the event to it',
      wrong: [
        'When it has a working link to that node',
        'When its clock shows a later time than the event',
        'When it has talked to any other node since the event happened',
      ],
      why: 'Links and clocks carry no news. A call helps only if the other side had already heard.',
    }),
    calculation('pairs', (random) => {
      const count = 4 + random.below(17);
      return {
        prompt: `${count} friends want everyone to speak directly with everyone else. How many calls does that take?`,
        value: pairs(count),
        unit: 'calls',
        why: `${count} × ${count - 1} / 2. The number of pairs grows with the square of the group, not exponentially.`,
      };
    }),
    design('own-writes', {
      prompt: 'Users save their profile on the primary, reload from a replica, and sometimes see the old one. What fixes that for certain?',
      right: 'Return the write’s version, and let the replica wait until it has that version',
      wrong: [
        'Sleep 100 ms before the reload',
        'Add more replicas',
        'Read only from replicas whose health check says that they are connected to the primary',
      ],
      why: 'A replica cannot tell by itself that it is behind. The version brings that knowledge along with the request.',
    }),
  ],
});
