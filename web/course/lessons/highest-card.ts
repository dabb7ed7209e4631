/** The highest card: each card has three witnesses, and the learner chooses who lies about one of them, and to whom. */
import { witnessesOf } from '../../../src/protocols/broadcast/index.ts';
import { defineLesson, judged, type Variant } from '../model/lesson.ts';
import { calculation, design, recall } from '../model/question.ts';
import { type Clip, namesOf, runClip, stateOf, withLie } from '../model/runs.ts';
import highestCard from '../protocols/highest-card.ts';

const players = [1, 2, 3, 4, 5];
const BLUFF = 53;

function run(liars: readonly number[], victims: string, mutant?: string): Clip {
  const story = { seed: 5, operations: [{ atMs: 100, node: 'n1', f: 'deal' }], ...(mutant !== undefined && { mutant }) };
  return withLie(runClip(highestCard, story, { selected: 1, pauseMs: 198, endMs: 850, showsValues: true }), {
    applies: ({ from, to, text }) => liars.includes(from) && text.startsWith('n2 holds') && (victims === 'everybody' || to === 1),
    isTold: (text) => text === `n2 holds ${BLUFF}`,
  });
}

const cardOf = (clip: Clip, player: number): number => Number(stateOf(clip, player, clip.pauseUs).value?.replace('card ', ''));
const holderOf = (clip: Clip): number => players.reduce((best, player) => (cardOf(clip, player) > cardOf(clip, best) ? player : best));

/** What all honest players say, or that they differ. */
function outcomeOf(clip: Clip, liars: readonly number[]): string {
  const [first = '', ...rest] = new Set(players.filter((player) => !liars.includes(player)).map((player) => stateOf(clip, player).value));
  return rest.length === 0 ? first : 'They disagree';
}

function variant(rule: string, clip: Clip, liars: readonly number[]): Variant {
  const result = outcomeOf(clip, liars);
  return { rule, result, verdict: judged(result === `n${holderOf(clip)} wins`, 'The true winner', 'The bluff works'), shows: clip };
}

export default defineLesson({
  knobs: {
    helper: { label: 'Your accomplice', choices: ['nobody', 'n3'] },
    victims: { label: 'You lie to', choices: ['everybody', 'n1'] },
  },
  exercise({ helper, victims }) {
    const liars = helper === 'nobody' ? [2] : [2, 3];
    const [clip, trusting] = [run(liars, victims), run(liars, victims, 'believes-holder')];
    const [holder, outcome] = [holderOf(clip), outcomeOf(clip, liars)];
    return {
      situation: [
        'Five players each get a number, and show it to the next two. Then everybody reports what they have seen. For each card, a player believes the majority of its three witnesses.',
        `You are **n2**. You hold ==${cardOf(clip, 2)}==, and claim ${BLUFF}.${helper === 'nobody' ? '' : ` n3 also reports that you hold ${BLUFF}.`} The highest card is really n${holder}’s ==${cardOf(clip, holder)}==.`,
      ],
      question: 'Whom do the honest players name as the winner?',
      options: [
        { label: `n${holder}`, note: 'the true winner', right: outcome === `n${holder} wins` },
        { label: 'n2', note: 'you', right: outcome === 'n2 wins' },
        { label: 'They disagree', note: 'some you, some not', right: outcome === 'They disagree' },
      ],
      explanation: [
        helper === 'nobody'
          ? `Your card was also seen by ==${namesOf(clip, witnessesOf(2, players).slice(1))}==. Both report ${cardOf(clip, 2)}, so your claim loses two to one. Now bring an accomplice.`
          : `Two of your card’s three witnesses lie, so ${victims === 'everybody' ? '==everybody==' : '==only n1=='} believes ${BLUFF}. Three of the five players are honest, but that does not help: only one of them saw your card.`,
        'What counts is the number of independent witnesses of each fact. To outvote f liars, a fact needs **2f + 1** of them. Servers that copy one source are one witness.',
      ],
      variants: [variant('Believe two of three witnesses', clip, liars), variant('Believe the holder', trusting, liars)],
      facts: {
        'the bluff is higher than the best card, which an honest player holds':
          cardOf(clip, holder) < BLUFF && holder !== 2 && holder !== 3,
        'n3 and n4 see the card of n2': witnessesOf(2, players).join() === '2,3,4',
        'one liar fails, and two fool those whom they lie to':
          outcome === (helper === 'nobody' ? `n${holder} wins` : victims === 'everybody' ? 'n2 wins' : 'They disagree'),
        'believing the holder always fails': outcomeOf(trusting, liars) !== `n${holder} wins`,
      },
    };
  },
  atWork: {
    text: 'A node’s report about itself is one witness. Let liars attack any rule that trusts it:',
    command: 'npx lightcone simulate highest-card --mutant believes-holder --seeds 20',
    prints: 'VIOLATION  validity',
    exitCode: 1,
  },
  questions: [
    recall('witnesses', {
      prompt: 'In the game of the highest card, three of five players are honest. How can two liars still change the result?',
      right: 'They are two of the three witnesses of one card',
      wrong: [
        'They report sooner than the honest players',
        'They repeat their claims more often',
        'They cannot, because the honest players are a majority',
      ],
      why: 'Only those who saw a card have a say about it.',
    }),
    calculation('viewers', (random) => {
      const liars = 2 + random.below(6);
      return {
        prompt: `In the game of the highest card, up to ${liars} players lie. To how many others must each player show its card, so that a majority of its witnesses is always honest?`,
        value: 2 * liars,
        unit: 'players',
        why: `A card needs 2 × ${liars} + 1 witnesses, and its holder is one of them.`,
      };
    }),
    design('prices', {
      prompt: 'Your service acts on an exchange rate, and any one provider may send a wrong one. What protects you?',
      right: 'The median of three independent providers',
      wrong: [
        'The mean of three independent providers',
        'The median of three mirrors of one provider',
        'One provider that signs its rates',
      ],
      why: 'One wild value moves a mean, mirrors repeat one witness, and a signature proves who said it, not that it is true.',
    }),
  ],
});
