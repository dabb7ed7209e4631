/** Gossip: eight people in the simulator, and the same rule for 100,000 in the round model. */
import { gossipRounds } from '../../../src/production/plan/index.ts';
import { spread } from '../../../src/protocols/gossip/index.ts';
import { counted, figure } from '../../shared/format.ts';
import { defineLesson, judged, type Variant } from '../model/lesson.ts';
import { listed } from '../model/prose.ts';
import { calculation, design, recall } from '../model/question.ts';
import { type Clip, named, nodesWhere, runClip } from '../model/runs.ts';
import hallway, { FIRST_ROUND_MS, ROUND_MS } from '../protocols/hallway.ts';

const [PEOPLE, ROUNDS, CROWD] = [8, 5, 100_000];

/** Just before the next round. */
const endOfRoundMs = (round: number): number => FIRST_ROUND_MS + round * ROUND_MS - 500;

function run(fanout: number, relay: boolean): Clip {
  const story = { seed: 11, nodes: PEOPLE, settings: { fanout, relay }, operations: [{ atMs: 500, node: 'n1', f: 'learn' }] };
  return runClip(hallway, story, { selected: PEOPLE, pauseMs: 2500, endMs: endOfRoundMs(ROUNDS) });
}

/** How many know after each round, until all do. */
function countsOf(clip: Clip): readonly number[] {
  const counts = Array.from(
    { length: ROUNDS },
    (_, i) => nodesWhere(clip, ({ value }) => value === 'the news', endOfRoundMs(i + 1) * 1000).length,
  );
  return counts.filter((_, i) => counts[i - 1] !== PEOPLE);
}

function variant(rule: string, clip: Clip): Variant {
  const counts = countsOf(clip);
  const missed = PEOPLE - (counts.at(-1) ?? 0);
  const verdict = judged(missed === 0, 'Everybody knows', `${counted(missed, 'has', 'have')} not heard`);
  return { rule, result: `${counts.at(-1)} of ${PEOPLE}`, detail: `after ${counts.length} rounds`, verdict, shows: clip };
}

export default defineLesson({
  knobs: { fanout: { label: 'People that each one tells', choices: [1, 2, 3], initial: 2 } },
  exercise({ fanout }) {
    const [clip, alone] = [run(fanout, true), run(fanout, false)];
    const counts = countsOf(clip);
    const rounds = counts.at(-1) === PEOPLE ? counts.length : Number.POSITIVE_INFINITY;
    const told = clip.run.recording.messages.filter(
      ({ type, sentUs }) => type === 'news' && sentUs < endOfRoundMs(counts.length) * 1000,
    ).length;
    const crowd = spread({ members: CROWD, fanout });
    return {
      situation: [
        `Eight people stand in a hallway, and ${named(clip, 1)} has news. Every ${ROUND_MS / 1000} seconds, each one who knows it tells ${counted(fanout, 'other')}, chosen at random. Nobody keeps track of who has heard.`,
      ],
      question: 'When does everybody know?',
      options: [
        { label: 'Within 2 rounds', right: rounds <= 2 },
        { label: `After 3 to ${ROUNDS} rounds`, right: rounds > 2 && rounds <= ROUNDS },
        { label: `Not within ${ROUNDS} rounds`, right: rounds > ROUNDS },
      ],
      explanation: [
        `Round by round, ==${listed(counts.map(String))}== people know. At first the news multiplies. Then it slows down, because the last ones are found only by chance: ==${told - (counts.at(-1) ?? 0) + 1} of ${told}== messages went to somebody who knew.`,
        `The repeated messages make gossip robust. Nobody is in charge, no single message matters, and the rounds grow only with the logarithm of the crowd. In a round model of the same rule, ${figure(CROWD)} people need ==${crowd.rounds} rounds==.`,
        'But nobody ever learns that everybody knows. Gossip spreads news; it does not make a decision.',
      ],
      variants: [variant('Everybody passes it on', clip), variant('Only Ana tells it', alone)],
      facts: {
        'some messages are wasted': told > (counts.at(-1) ?? 0) - 1,
        'the last round finds fewer than the best one':
          (counts.at(-1) ?? 0) - (counts.at(-2) ?? 0) < Math.max(...counts.map((count, i) => count - (counts[i - 1] ?? 1))),
        'passing it on is faster': countsOf(alone).length > counts.length || (countsOf(alone).at(-1) ?? 0) < (counts.at(-1) ?? 0),
        'the crowd takes as long as the logarithmic formula says':
          crowd.missed === 0 && Math.abs(crowd.rounds - gossipRounds({ members: CROWD, fanout })) < 4,
      },
    };
  },
  atWork: {
    text: 'Estimate how stale a membership list or a cached setting can be in a fleet of your size:',
    command: 'npx lightcone gossip spread --members 100000 --fanout 2 --loss 10',
    prints: 'All know after 18 rounds',
  },
  questions: [
    recall('growth', {
      prompt: 'A gossiping cluster grows from 1,000 to 1,000,000 nodes. What happens to the rounds that news needs?',
      right: 'They about double',
      wrong: ['They stay the same', 'They grow about 30 times', 'They grow about 1,000 times'],
      why: 'The rounds grow with the logarithm of the size, and a million is a thousand squared.',
    }),
    calculation('best-case', (random) => {
      const [fanout, rounds] = [1 + random.below(3), 3 + random.below(3)];
      return {
        prompt: `One node has news. In each round, every node that knows tells ${counted(fanout, 'other')}. At most how many know after ${rounds} rounds?`,
        value: (fanout + 1) ** rounds,
        unit: 'nodes',
        why: `Each round multiplies them by at most ${fanout + 1}, because those who tell still know. Random choices reach fewer.`,
      };
    }),
    design('fit', {
      prompt: 'Which job suits gossip?',
      right: 'Telling 10,000 servers which of them seem to be alive',
      wrong: [
        'Choosing the one server that may write',
        'Giving out unique invoice numbers',
        'Revoking a key on all servers at the same instant',
      ],
      why: 'Gossip fits news that may be late, and may differ between nodes for a while.',
    }),
  ],
});
