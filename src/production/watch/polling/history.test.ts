import { expect, it } from 'vitest';
import { Random } from '../../../base/core/index.ts';
import { judged } from '../detectors/detector.ts';
import { usualDetectors } from '../detectors/usual.ts';
import { observed, server } from '../testing.ts';
import { History } from './history.ts';
import type { Observation } from './observation.ts';
import type { View } from './view.ts';

const NODES = ['a', 'b', 'c'];
const LOOKS = 900;

/** What three servers say for a while: mostly that all is well, with a leader that may have changed. */
function mood(random: Random, epoch: number): readonly View[] {
  const [leader, odd] = [random.below(NODES.length), random.below(NODES.length)];
  const trouble = random.below(10);
  return NODES.map((node, i): View => {
    if (i === odd && trouble === 0) return { node, silence: 'did not answer in time' };
    const hears = Object.fromEntries(NODES.map((other, j) => [other, !(trouble === 1 && i === odd) || i === j]));
    const clock = { aheadMs: trouble === 2 && i === odd ? 900 : 0, errorMs: 5 };
    return server(node, i === leader && trouble !== 3 ? 'primary' : 'standby', epoch, { hears, clock });
  });
}

/** A canary's write that the leader acknowledged at the beginning, and does not have later. */
function lost(node: string, atMs: number, isFirst: boolean): Partial<Observation> {
  const [f, value] = isFirst ? (['write', 7] as const) : (['read', 6] as const);
  return { operations: [{ node, f, value, outcome: 'ok', calledMs: atMs, answeredMs: atMs + 1 }] };
}

function* looks(seed: number): Generator<Observation> {
  const random = new Random(seed);
  for (let second = 0, epoch = 1; second < LOOKS; epoch++) {
    const views = mood(random, epoch);
    const leader = views.find((view) => 'role' in view && view.role === 'primary');
    const isLosing = leader !== undefined && random.below(8) === 0;
    const start = second;
    for (const end = second + 1 + random.below(random.below(3) === 0 ? 200 : 20); second < end; second++)
      yield observed(1000 * second, views, isLosing ? lost(leader.node, 1000 * second, second === start) : {});
  }
}

/** What is found in each look. */
function troublesIn(seed: number, history: History): readonly string[] {
  return [...looks(seed)].map((look) => {
    history.add(look);
    history.replaceNewest(judged(history.looks, usualDetectors, { needsMajority: true }));
    return JSON.stringify(history.newest?.troubles);
  });
}

it('detectors say the same as if every look were kept', () => {
  const said = [1, 2, 3, 4].flatMap((seed) => {
    const found = troublesIn(seed, new History(true));
    expect(troublesIn(seed, new History(false))).toEqual(found);
    return found;
  });
  const sentences = [
    'The leader is unstable',
    'Nobody leads',
    'The network carries one way',
    'The clock of',
    'Acknowledged writes were lost',
  ];
  expect(sentences.filter((sentence) => !said.some((troubles) => troubles.includes(sentence)))).toEqual([]);
});

it('a quiet time takes no room', () => {
  const history = new History(false);
  for (let second = 0; second < 1000; second++) history.add(observed(1000 * second, [server('a', 'primary'), server('b', 'standby')]));
  expect(history.looks.length).toBeLessThan(40);
  expect(history.looks[0]?.atMs).toBeGreaterThanOrEqual(699_000);
});
