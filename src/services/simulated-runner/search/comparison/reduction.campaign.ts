/** The services of the zoo, searched as if they were part of a program with many operations, and searched without any reduction. */
import { readdirSync } from 'node:fs';
import { expect, it } from 'vitest';
import { threadedServers } from '../../../../../test/support/threaded-servers.ts';
import { searchedProgram } from '../searched-program.ts';
import { compareWithSerialRuns } from './compare.ts';

const BUGGY = new URL('../../../../../bench/zoo/buggy/', import.meta.url);

for (const { env } of threadedServers) Object.assign(process.env, env);

it.each(readdirSync(BUGGY))('the reduced search of %s has the findings of the full search', async (name) => {
  const url = new URL(`${name}/program.js`, BUGGY);
  const simulated = searchedProgram({ ...(await import(url.href)).default, engine: 'real' }, name, url);
  const { nodes, faults } = simulated.program;
  const namesWith = async (reduction: 'none' | 'strongest') =>
    (await compareWithSerialRuns(simulated, { nodes, faults, keepGoing: true, reduction })).findings.map((finding) => finding.name).sort();
  const full = await namesWith('none');
  expect(full).not.toEqual([]);
  expect(await namesWith('strongest')).toEqual(full);
});
