/** Leader election: five players in a split network, first all with the same card, then with random ones. */
import { electionsOf } from '../../../src/verdicts/report/index.ts';
import { during, split } from '../../lab/model/story.ts';
import { duration } from '../../shared/drawing.ts';
import { defineLesson, judged, type Variant } from '../model/lesson.ts';
import { calculation, design, recall } from '../model/question.ts';
import { type Clip, nodesWhere, runClip, stateOf } from '../model/runs.ts';
import cardTimers, { SAME_CARD } from '../protocols/card-timers.ts';

const END_MS = 10_000;
const larger = [1, 4, 5];

function run(shuffle: boolean, groups: string): Clip {
  const cuts = [...split([2, 3], 5), ...(groups === '3–2' ? [] : split([1], 5).filter((cut) => !/n2|n3/.test(JSON.stringify(cut))))];
  const story = { seed: 2, settings: { shuffle }, faults: during(100, END_MS + 500, cuts) };
  return runClip(cardTimers, story, { selected: 2, pauseMs: 500, endMs: END_MS });
}

const leadersOf = (clip: Clip): readonly number[] => nodesWhere(clip, ({ leads }) => leads === true);
const roundsOf = (clip: Clip, nodes: readonly number[]): number => Math.max(...nodes.map((node) => stateOf(clip, node).epoch ?? 0));

function variant(clip: Clip): Variant {
  const [won] = electionsOf(clip.run.recording).filter(({ atUs }) => atUs <= clip.endUs);
  return {
    rule: clip.story.settings.shuffle === true ? 'Random cards' : 'The same card for all',
    result: won === undefined ? 'No leader' : `n${won.node} leads`,
    detail: `after ${duration(won?.atUs ?? clip.endUs)}`,
    verdict: judged(won !== undefined, 'One leader, with a majority', 'Safe, but no progress'),
    shows: clip,
  };
}

function reason(clip: Clip, shuffle: boolean, groups: string): string {
  if (groups !== '3–2')
    return `No group has three players, so no card helps. After ==${roundsOf(clip, [1, 2, 3, 4, 5])} rounds== there is still no leader. That is the price of never having two.`;
  if (!shuffle)
    return `All become candidates at the same moment, and each has given its vote to itself before any request arrives. ==${roundsOf(clip, larger)} rounds== have ended like that, and so will all others. Now try random cards.`;
  return `==n${leadersOf(clip)[0]}== asked while the others on its side were still waiting, and got their votes. The two on the other side are in ==round ${roundsOf(clip, [2, 3])}==, and can never collect three.`;
}

export default defineLesson({
  knobs: {
    cards: { label: 'The cards are', choices: ['all the same', 'random'] },
    groups: { label: 'The split is', choices: ['3–2', '2–2–1'] },
  },
  exercise({ cards, groups }) {
    const shuffle = cards === 'random';
    const [clip, other] = [run(shuffle, groups), run(!shuffle, groups)];
    const leaders = leadersOf(clip);
    return {
      situation: [
        'Five players each draw a card from 1 to 5, and wait that many seconds. Whoever has heard of no leader by then starts a round, votes for itself, and asks the others. Each has one vote in a round, and three votes win.',
        `The table is split ${groups}. ${shuffle ? 'After each vote, a player draws a new card.' : `Every card in the deck is a ${SAME_CARD}.`}`,
      ],
      question: `Who leads after ${END_MS / 1000} seconds?`,
      options: [
        { label: 'One player', note: 'in the largest group', right: leaders.length === 1 },
        { label: 'Several', note: 'one in each group', right: leaders.length > 1 },
        { label: 'Nobody', note: 'no one gets three votes', right: leaders.length === 0 },
      ],
      explanation: [
        reason(clip, shuffle, groups),
        'Two rules do two jobs. The **majority** makes it safe: five votes cannot give two players three each. The **random wait** makes it finish. Raft elects its leaders this way, with shorter waits.',
      ],
      variants: [variant(clip), variant(other)],
      facts: {
        'there is a leader exactly with random cards and a group of three': leaders.length === Number(shuffle && groups === '3–2'),
        'the leader is in that group': leaders.every((node) => larger.includes(node)),
        'with equal cards each has only its own vote': shuffle || nodesWhere(clip, ({ value }) => value === '1 vote').length === 5,
        'the smaller side keeps trying': roundsOf(clip, [2, 3]) > 1,
      },
    };
  },
  atWork: {
    text: 'Add jitter to every timeout and retry that many nodes share. Without it, Raft may find no leader even after the network has healed:',
    command: 'npx lightcone simulate raft --mutant same-time-out-for-all --seed 41',
    prints: 'VIOLATION  liveness',
    exitCode: 1,
  },
  questions: [
    recall('random', {
      prompt: 'What are Raft’s random election timeouts for?',
      right: 'They make it unlikely that candidates split the vote again and again',
      wrong: [
        'They guarantee that two candidates never both become the leader of one term',
        'They choose the node with the fastest disk',
        'They let a minority elect a leader in the end',
      ],
      why: 'Randomness brings progress. Safety comes from the majority, and from one vote in each term.',
    }),
    calculation('losses', (random) => {
      const nodes = 3 + random.below(7);
      const majority = Math.floor(nodes / 2) + 1;
      return {
        prompt: `A cluster has ${nodes} voters. How many can be cut off while the rest can still elect a leader?`,
        value: nodes - majority,
        unit: 'of them',
        why: `A majority of ${nodes} is ${majority}. An even number of voters survives no more than the odd number below it.`,
      };
    }),
    design('sites', {
      prompt: 'You have two data centres, and elections must survive the loss of either. Where do the voters go?',
      right: 'Two in each, and a fifth at a third site',
      wrong: ['Two in each', 'Three in one, and two in the other', 'Three in each'],
      why: 'With only two sites, one of them has at least half of the votes, and its loss leaves no majority.',
    }),
  ],
});
