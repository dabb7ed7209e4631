import { expect, it } from 'vitest';
import { LeaderProgress } from './progress.ts';

it.each([
  ['a leader whose reads hang has stalled', 'LC_TIMEOUT', 0, 'confirmed', 5],
  ['an idle leader that refuses the read is healthy', 'PERMISSION_DENIED', 0, 'none', 2],
  ['a leader that applies entries is not probed again', 'LC_TIMEOUT', 1, 'none', 1],
])('%s', async (_title, answer, entriesPerSecond, expected, expectedReads) => {
  const progress = new LeaderProgress();
  let reads = 0;
  const read = async (): Promise<string> => {
    reads++;
    return answer;
  };
  let stall = '';
  for (let second = 0; second <= 4; second++)
    stall = await progress.observe(
      { id: '1', leader: '1', applied: second * entriesPerSecond },
      { readLinearizably: read },
      800,
      1000 * second,
    );
  expect([stall, reads]).toEqual([expected, expectedReads]);
});
