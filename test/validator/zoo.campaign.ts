/** The first seed of every target of the zoo. `npm run bench -- validator` runs twenty. */
import { expect, test } from 'vitest';
import { awkward } from '../../bench/validator/awkward.ts';
import { brokenLeaders } from '../../bench/validator/broken-leaders.ts';
import { brokenMerging } from '../../bench/validator/broken-merging.ts';
import { runTest, testNames } from '../../bench/validator/specimen.ts';

test.each([...brokenLeaders, ...brokenMerging])('the test $test finds that $name', async (specimen) => {
  const { verdict, reason } = await runTest(specimen, specimen.test, 1);
  expect(verdict).toBe(specimen.verdict ?? 'FAIL');
  if (verdict === 'FAIL') expect(reason).toMatch(/lightcone_\w+_k\d+|the SLA is 500 ms/);
});

test.each(awkward)('every test that applies passes if $name', async (specimen) => {
  for (const name of testNames) {
    const { verdict, reason } = await runTest(specimen, name, 1);
    if (verdict !== 'SKIP') expect([name, verdict, reason]).toEqual([name, 'PASS', undefined]);
  }
});
