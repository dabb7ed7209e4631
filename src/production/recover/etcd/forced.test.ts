import { expect, it } from 'vitest';
import { Random } from '../../../base/core/index.ts';
import { forceWarnings, parseForceSetting } from './forced.ts';

it('the last force-new-cluster on a command line counts, unless a configuration file is named', () => {
  const on = ['--force-new-cluster', '-force-new-cluster', '--force-new-cluster=1', '--force-new-cluster=True'];
  const off = ['--force-new-cluster=false', '-force-new-cluster=0', '--force-new-cluster=F'];
  const unrelated = ['--name=force-new-cluster', '--force-new-cluster-bump-amount=1', '--config-file='];
  for (let seed = 1; seed <= 200; seed++) {
    const random = new Random(seed);
    const last = random.pick([...on, ...off]);
    const words = ['etcd', random.pick([...on, ...off, ...unrelated]), last, random.pick(unrelated)];
    expect(parseForceSetting(words), `seed ${seed}`).toBe(on.includes(last) ? 'flag' : 'no-flag');
    expect(parseForceSetting([...words, '--config-file', 'a.yaml']), `seed ${seed}`).toBe('config-file');
  }
});

it.each([
  [['etcd'], 'its environment'],
  [['etcd', '--config-file=a.yaml'], 'its configuration file'],
  [[], 'its command line'],
])('a member with the command line %j gets a warning about %s only if its side was forced', (words, place) => {
  expect(forceWarnings('a', parseForceSetting(words), true)).toEqual([expect.stringContaining(`does not show ${place}`)]);
  expect(forceWarnings('a', parseForceSetting(words), false)).toEqual([]);
});
