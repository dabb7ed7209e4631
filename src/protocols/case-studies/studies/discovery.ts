/** A new address that gossip carries to 100,000 instances. This is a model of rounds, not a run of the simulator. */
import { type Population, spread } from '../../gossip/index.ts';
import { type CurvePicture, grouped, type Study, type StudyRun } from '../study.ts';

const MEMBERS = 100_000;
const FANOUT = 3;
const LOSS_PERCENT = 5;
const EXCHANGE_EVERY = 5;

interface Rumour {
  readonly picture: CurvePicture;
  readonly rounds: number;
  readonly missed: number;
}

function rumour(more: Partial<Population>): Rumour {
  const informed = [1];
  const population = { members: MEMBERS, fanout: FANOUT, rounds: 1, lossPpm: LOSS_PERCENT * 10_000, ...more };
  const { rounds, missed } = spread(population, (count) => informed.push(count));
  return { picture: { kind: 'curve', members: MEMBERS, informed }, rounds, missed };
}

function failure({ picture, rounds, missed }: Rumour): StudyRun {
  const half = picture.informed.findIndex((count) => count * 2 >= MEMBERS);
  return {
    role: 'failure',
    design: 'Pass it on once',
    outcome: `${grouped(missed)} missed`,
    shown: missed > 0,
    story: [
      `The news is fast: half of the fleet has it after **${half} rounds**. From then on, most messages go to instances that know already.`,
      `After ${rounds} rounds nobody is sending any more, and **${grouped(missed)} instances** have not been picked. They call the old address for good, and nothing tells them.`,
    ],
    picture,
  };
}

const fix = ({ picture, rounds, missed }: Rumour): StudyRun => ({
  role: 'fix',
  design: `Also compare with a peer every ${EXCHANGE_EVERY} rounds`,
  outcome: missed === 0 ? `All in ${rounds} rounds` : `${grouped(missed)} missed`,
  shown: missed === 0,
  story: [
    `This is anti-entropy. An instance that was missed no longer waits to be picked: it asks, and almost any peer knows.`,
    `All ${grouped(MEMBERS)} have the address after **${rounds} rounds**. The price is one comparison for each instance every ${EXCHANGE_EVERY} rounds, also when nothing has changed.`,
  ],
  picture,
});

const shareInWords = (missed: number): string => (missed === 0 ? 'None' : missed < 1000 ? 'A few dozen' : 'Thousands');

export function discovery(): Study {
  const once = rumour({});
  return {
    name: 'discovery',
    title: 'Gossip among 100,000',
    basis: {
      label: 'Illustration, round model',
      note: 'It follows no particular registry. All instances act in lockstep rounds (Demers et al. 1987); this is not a run of the simulator.',
    },
    setup:
      `A service moves, and ${grouped(MEMBERS)} instances need its new address. There is no central registry. An instance that hears the news ` +
      `tells ${FANOUT} others at random, once. The network loses ${LOSS_PERCENT} % of the messages.`,
    question: {
      text: 'How many instances never hear it?',
      choices: ['None', 'A few dozen', 'Thousands'],
      answer: shareInWords(once.missed),
    },
    runs: [failure(once), fix(rumour({ exchangeEvery: EXCHANGE_EVERY }))],
  };
}
