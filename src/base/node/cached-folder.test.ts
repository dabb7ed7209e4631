import { expect, it } from 'vitest';
import { explainFailure } from './cached-folder.ts';

it('a failure to fill the cache says that its disk is full, if it is', () => {
  const failure = new Error('EIO');
  expect(explainFailure(failure, '/cache', 1e9)).toBe(failure);
  expect(String(explainFailure(failure, '/cache', 2e6))).toMatch(/\/cache has only 2 MB free.*XDG_CACHE_HOME/);
});
