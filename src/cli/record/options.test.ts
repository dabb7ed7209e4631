import { expect, it } from 'vitest';
import { runInProcess } from '../testing.ts';

it.each([
  ['--keep junit.xml', 'add --run'],
  ['--run true --keep .', 'your whole project'],
  ['--run true --keep absent/../..', 'your whole project'],
  ['--host shop.example', 'is no IP address'],
])('record refuses %s before it loads the definition', async (options, reason) => {
  const { code, err } = await runInProcess(`record absent.mjs ${options}`);
  expect([code, err.replace(/\s+/g, ' ')]).toEqual([2, expect.stringContaining(reason)]);
});
