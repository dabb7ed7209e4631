/** Byzantine generals: the learner is the traitor, and chooses the size of the army, a rank, and whom to lie to. */
import generals from '../../lab/protocols/generals.ts';
import { defineLesson, type Variant } from '../model/lesson.ts';
import { calculation, design, recall } from '../model/question.ts';
import { type Clip, namesOf, nodesWhere, runClip, verdictOf, withLie } from '../model/runs.ts';

type Rank = 'lieutenant' | 'commander';

const traitorOf = (rank: Rank): number => (rank === 'commander' ? 1 : 3);

function run(nodes: number, rank: Rank, victims: string): Clip {
  const story = { nodes, operations: [{ atMs: 150, node: 'n1', f: 'attack' }] };
  const honest = runClip(generals, story, { selected: 2, pauseMs: 255, endMs: 1450 });
  return withLie(honest, {
    applies: ({ from, to }) => from === traitorOf(rank) && (victims === 'everybody' || to === 2),
    isTold: (text, { text: original }) => text === original.replace('attack', 'retreat'),
  });
}

const loyalWho = (clip: Clip, rank: Rank, order: string): readonly number[] =>
  nodesWhere(clip, ({ value, role }) => value === order && role === 'decided').filter((node) => node !== traitorOf(rank));

function outcomeOf(clip: Clip, rank: Rank): string {
  if (loyalWho(clip, rank, 'retreat').length === 0) return 'All attack';
  return loyalWho(clip, rank, 'attack').length === 0 ? 'All retreat' : 'They split';
}

function variant(clip: Clip, rank: Rank): Variant {
  const verdict: Variant['verdict'] =
    verdictOf(clip).violation === null
      ? { verdict: 'pass', text: 'The loyal ones agree' }
      : { verdict: 'violation', text: 'The traitor wins' };
  return { rule: `${clip.story.nodes} generals`, result: outcomeOf(clip, rank), verdict, shows: clip };
}

/** How many of the orders that reach a lieutenant say “attack”. */
const attacksHeardBy = ({ run: { recording } }: Clip, node: number): number =>
  recording.messages.filter(
    ({ from, to, text, change }) => to === node && from !== to && from <= recording.servers && (change?.text ?? text).includes('attack'),
  ).length;

function tally(clip: Clip): string {
  const lieutenants = loyalWho(clip, 'lieutenant', 'attack').filter((node) => node !== 1);
  const groups = [...Map.groupBy(lieutenants, (node) => attacksHeardBy(clip, node))];
  const sentences = groups.map(
    ([count, nodes]) =>
      `${namesOf(clip, nodes)} ${nodes.length === 1 ? 'hears' : 'hear'} “attack” from ==${count} of ${clip.story.nodes - 1}== sources.`,
  );
  return sentences.join(' ');
}

function reason(clip: Clip, rank: Rank): string {
  const outcome = outcomeOf(clip, rank);
  if (outcome === 'They split')
    return `The commander ==${namesOf(clip, loyalWho(clip, rank, 'attack'))}== attacks alone. The lieutenant n2 heard “attack” from n1 and “retreat” from you. It would hear the same if n1 were the traitor, so it cannot tell whom to believe.`;
  if (rank === 'lieutenant') return `${tally(clip)} You are outvoted.`;
  return `The lieutenants compare what you told them, so all count the same orders, and ==${outcome.toLowerCase()}==. A lying commander can choose the outcome, but cannot split them.`;
}

export default defineLesson({
  knobs: {
    nodes: { label: 'Generals', choices: [3, 4, 5] },
    rank: { label: 'You are', choices: ['lieutenant', 'commander'] },
    victims: { label: 'You say “retreat” to', choices: ['n2', 'everybody'] },
  },
  exercise({ nodes, rank, victims }) {
    const [clip, other] = [run(nodes, rank, victims), run(nodes === 3 ? 4 : 3, rank, victims)];
    const outcome = outcomeOf(clip, rank);
    return {
      situation: [
        'The commander, n1, orders an attack. The lieutenants tell each other what they were told, and follow the majority. On a tie they retreat.',
        `You are **n${traitorOf(rank)}**, the traitor. You win if the loyal generals do different things.`,
      ],
      question: 'What do the loyal generals do?',
      options: ['All attack', 'All retreat', 'They split'].map((label) => ({ label, right: label === outcome })),
      explanation: [
        reason(clip, rank),
        'With three generals and unsigned messages, no rule is safe against every traitor. With four, this one is. In general, f traitors need **3f + 1** generals.',
        'Signatures lower that number only if delays have a known bound. If not, f generals may stay silent, so any N − f must be able to decide. Two such groups overlap in N − 2f generals. For one of those to be loyal, N − 2f must exceed f.',
      ],
      variants: [variant(clip, rank), variant(other, rank)],
      facts: {
        'every loyal general decides': loyalWho(clip, rank, 'attack').length + loyalWho(clip, rank, 'retreat').length === nodes - 1,
        'the traitor wins only as one of two lieutenants': (outcome === 'They split') === (nodes === 3 && rank === 'lieutenant'),
        'the simulator finds a violation exactly if they split': [clip, other].every(
          (each) => (verdictOf(each).violation !== null) === (outcomeOf(each, rank) === 'They split'),
        ),
        'a lieutenant who is outvoted changes nothing': rank === 'commander' || nodes === 3 || outcome === 'All attack',
      },
    };
  },
  atWork: {
    text: 'Raft trusts every member. If yours belong to different parties, see what one liar does, and then try `pbft` with four nodes:',
    command: 'npx lightcone simulate raft --nodes 3 --liars 1 --seeds 20',
    prints: 'VIOLATION  committed-by-quorum',
    exitCode: 1,
  },
  questions: [
    recall('three', {
      prompt: 'Why can three generals with unsigned messages not survive one traitor?',
      right: 'A lieutenant cannot tell a lying commander from a lying colleague',
      wrong: [
        'The traitor can intercept the messages between the two loyal generals',
        'Three votes can end in a tie of three orders',
        'The lieutenants’ clocks differ',
      ],
      why: 'Both cases bring it the same two messages, but they call for different decisions.',
    }),
    calculation('nodes', (random) => {
      const liars = 2 + random.below(9);
      return {
        prompt: `How many nodes does a protocol such as PBFT need to survive ${liars} Byzantine nodes?`,
        value: 3 * liars + 1,
        unit: 'nodes',
        why: `3 × ${liars} + 1. Two quorums of ${2 * liars + 1} then share ${liars + 1} nodes, of which at least one is honest.`,
      };
    }),
    design('when', {
      prompt: 'Which system most needs Byzantine fault tolerance?',
      right: 'A ledger that four competing companies run together',
      wrong: [
        'A database whose nodes sometimes crash',
        'A cluster on a network that loses packets',
        'Five servers that may all have the same bug in the same binary',
      ],
      why: 'Crashes and losses need only a majority. A bug that all nodes share exceeds any f.',
    }),
  ],
});
