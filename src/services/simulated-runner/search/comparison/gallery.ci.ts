/** The serial comparison finds the bugs of the gallery without their checks, and passes their fixes. This file takes minutes. */
import { describe, expect, it } from 'vitest';
import { searchedProgram } from '../searched-program.ts';
import { compareWithSerialRuns } from './compare.ts';

async function findingsOf(file: string): Promise<readonly string[]> {
  const url = new URL(`../../../../../examples/${file}`, import.meta.url);
  const { check: _, ...definition } = (await import(url.href)).default;
  const simulated = searchedProgram({ ...definition, engine: 'real' }, file, url);
  const { nodes, faults } = simulated.program;
  const { findings, gaps, left } = await compareWithSerialRuns(simulated, { nodes, faults, keepGoing: false });
  return [...findings.map(({ name }) => name), ...gaps, ...(findings.length === 0 ? left : [])];
}

describe.each([
  ['checkout', 'race:checkout+checkout:payments.example'],
  ['races/lost-update', 'race:deposit+deposit:accounts'],
  ['races/check-then-insert', 'race:book+book:bookings'],
  ['races/write-skew', 'race:leave+leave:shifts'],
  ['races/expiring-lock', 'race:sell+sell:items'],
  ['races/job-twice', 'retry:reward:bonuses'],
  ['races/retry', 'retry:refund:payments.example'],
])('%s without its check', (folder, name) => {
  it(`has the finding ${name}`, async () => expect(await findingsOf(`${folder}/program.ts`)).toEqual([name]));
  it('has no finding with its fix', async () => expect(await findingsOf(`${folder}/fixed.ts`)).toEqual([]));
});
