import { closeSync, openSync, readFileSync } from 'node:fs';
import { expect, it, vi } from 'vitest';
import { ownFolder } from '../../../test/support/command-line.ts';
import { FileLock } from './file-lock.ts';

const folder = ownFolder('file-lock');

it('a heartbeat that outlives the release does not write to the file that has its descriptor now', async ({ onTestFinished }) => {
  const intervals = vi.spyOn(globalThis, 'setInterval');
  onTestFinished(() => intervals.mockRestore());
  const lock = await FileLock.acquire(`${folder}/data`);
  const beat = intervals.mock.lastCall?.[0] as () => void;
  lock.release();
  const other = openSync(`${folder}/other`, 'w');
  beat();
  closeSync(other);
  expect(readFileSync(`${folder}/other`, 'utf8')).toBe('');
});
