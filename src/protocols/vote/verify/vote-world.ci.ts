import { expect, test } from 'vitest';
import { explore, WorldModel } from '../../../simulator/index.ts';
import { voteWorld } from './vote-world.ts';

test('every run with one asker and one crash agrees', () => {
  const { specifications: _specifications, coverage: _coverage, ...world } = voteWorld(4);
  const options = { ...world, network: 'unordered', disk: 'instant', inputs: world.inputs.slice(0, 1) } as const;
  const model = new WorldModel({ ...options, bounds: { timers: 0, crashes: 1, drops: 0, duplicates: 0 } });
  const { verdict, unique } = explore(model);
  expect([verdict, unique]).toEqual(['pass', 64_840]);
});
