/** examples/write-ahead-log: an event that was appended survives kills and power cuts, and who answers before that is caught. */
import { pathToFileURL } from 'node:url';
import { drawProgramPlan, inTurn, type ProgramDefinition, simulatedProgram } from 'lightcone/programs';
import { simulate } from 'lightcone/simulator';
import { expect, it } from 'vitest';
import hasty from '../../examples/write-ahead-log/hasty.ts';
import program from '../../examples/write-ahead-log/program.ts';
import { root } from '../../tools/modules.ts';

const base = pathToFileURL(`${root}/examples/write-ahead-log/`);

/** What the first so many seeds acknowledged, and which of them shows a violation first. */
async function runs(
  definition: ProgramDefinition,
  seeds: number,
): Promise<{ readonly acknowledged: number; readonly lostAt: number | null }> {
  const { program: checked, subject } = simulatedProgram(definition, 'program.ts', base);
  let acknowledged = 0;
  for (let seed = 1; seed <= seeds; seed++) {
    const run = await inTurn(() => simulate(subject, drawProgramPlan(subject, seed, 1, checked.faults)));
    acknowledged += run.acknowledged;
    if (run.violation !== null) return { acknowledged, lostAt: seed };
  }
  return { acknowledged, lostAt: null };
}

it('an entry that was acknowledged survives kills and power cuts', async () => {
  const { acknowledged, lostAt } = await runs(program, 10);
  expect([lostAt, acknowledged > 100]).toEqual([null, true]);
});

it('the same service is caught if it answers before it has written the log', async () => {
  expect((await runs(hasty, 50)).lostAt).not.toBeNull();
});
