/** The real members in simulated time (`simulation/`). Each search needs a process whose platform it can replace. */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { expect, it } from 'vitest';
import { byLevel } from '../support/level.ts';
import { mutants } from './simulation/mutants.ts';
import type { Summary } from './simulation/run.ts';

async function run(...args: readonly (string | number)[]): Promise<Summary> {
  const { stdout } = await promisify(execFile)(process.execPath, [`${import.meta.dirname}/simulation/run.ts`, ...args.map(String)]);
  return JSON.parse(stdout) as Summary;
}

const seeds = byLevel({ test: 25, all: 500 });
const firstSeeds = byLevel({ test: [1], all: [1, 501, 1001, 1501] });

it.each(firstSeeds)(`${seeds} seeds from %i with faults keep one cluster, one holder, rising tokens and all writes`, async (first) => {
  const summary = await run(first, seeds);
  expect(summary).toMatchObject({ seeds, violations: [] });
  expect(Math.min(summary.writes, summary.locks)).toBeGreaterThan(seeds);
  if (seeds > 100 && first === 1) expect((await run(1, 50)).hash).toBe((await run(1, 50)).hash);
});

const released = [
  'empty-first-member-founds',
  'lock-checked-on-a-timer',
  'restore-grants-at-once',
  'restored-store-yields',
  'blank-majority-displaces-data',
];

it.each(byLevel({ test: released, all: Object.keys(mutants) }))('the mutant %s is found', async (name) => {
  const { seed, invariant } = mutants[name] as (typeof mutants)[string];
  // A change to the member shifts the runs, so the search goes on from the seed that last found it.
  const { violations } = await run(seed, 3000, '--mutant', name, '--until', invariant);
  expect(violations.at(-1)?.invariant).toBe(invariant);
});
