/** Design a vote on a restaurant. All friends whose phones work must leave (liveness), and for the same place (safety). */
import type { Settings } from '../../../src/simulator/index.ts';
import type { Fault } from '../../../src/verdicts/scenario/index.ts';
import { during, oneWay, split } from '../../lab/model/story.ts';
import { namesOf, nodesWhere, runClip } from '../model/runs.ts';
import restaurantVote, { voteChoices } from '../protocols/restaurant-vote.ts';
import { type Check, defineExercise } from './design-exercise.ts';

interface Evening {
  readonly name: string;
  readonly story: string;
  readonly faults: readonly Fault[];
  /** The default is sushi. */
  readonly eli?: string;
}

const evenings: readonly Evening[] = [
  { name: 'A calm evening', story: 'Every text arrives.', faults: [] },
  { name: 'Lost texts', story: 'Ana is in a lift while the votes are sent.', faults: during(150, 300, split([1], 5)) },
  { name: 'A dead phone', story: 'Ana’s battery dies before she votes.', faults: [{ fault: 'kill', node: 'n1', atMs: 150 }] },
  {
    name: 'Two groups',
    story: 'Until after the deadline, Ana and Ben reach only each other.',
    faults: during(150, 1500, split([1, 2], 5)),
  },
  { name: 'A tie', story: 'Eli wants tacos tonight: two, two and one.', faults: [], eli: 'tacos' },
  {
    name: 'A late vote',
    story: 'Eli hears everybody, but until after the deadline nobody hears Eli.',
    faults: during(
      150,
      1500,
      [1, 2, 3, 4].map((to) => oneWay(5, to)),
    ),
  },
];

function check({ name, story, faults, eli = 'sushi' }: Evening, settings: Settings): Check {
  const operations = ['pizza', 'pizza', 'sushi', 'sushi', eli].map((key, i) => ({ atMs: 200, node: `n${i + 1}`, f: 'vote', key }));
  const clip = runClip(
    restaurantVote,
    { settings, faults, operations, durationMs: 2301 },
    { selected: 2, pauseMs: 240, endMs: 2300, showsValues: true },
  );
  const at = (place?: string): string =>
    namesOf(
      clip,
      nodesWhere(clip, ({ value, down }) => down !== true && value === place),
    );
  const visited = ['pizza', 'sushi', 'tacos'].filter((place) => at(place) !== '');
  const result = (fault: string | null, outcome: string): Check => ({ name, fault, sentence: `${story} ==${outcome}==.`, shows: clip });
  if (visited.length > 1) return result('They split', visited.map((place) => `${at(place)} left for ${place}`).join(', but '));
  return at() === '' ? result(null, `${at(visited[0])} meet for ${visited[0]}`) : result('Stuck', `${at()} never left`);
}

export default defineExercise({
  brief: [
    'Five friends text each other their votes. Ana and Ben want pizza, and the others sushi. Each leaves for the place with the most votes that they know of, and cannot be called back.',
    'Write the rules, so that all whose phones work **leave**, and for **the same place**. In a tie, you can change your vote at the deadline to the tied place that comes first in the alphabet. Or you can go by the alphabet once you know all five votes.',
  ],
  knobs: {
    leave: { label: 'Leave', choices: voteChoices.leave },
    send: { label: 'Send your vote', choices: voteChoices.send },
    tie: { label: 'In a tie', choices: voteChoices.tie },
  },
  grade: (rules) => evenings.map((evening) => check(evening, rules)) as [Check, ...Check[]],
  moral:
    'Leave only when no missing vote can change the result, and never change a vote that somebody may have counted. ' +
    'One evening still beats you: two against two, and the fifth phone silent for good. Its owner may have left already, so waiting is the only safe rule. ' +
    'Paxos and Raft get past that with numbered rounds, in which nobody leaves until a majority has accepted one proposal.',
});
