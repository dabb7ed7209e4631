/** Runs the simulator, or the stress test, on an installed program, in a process of its own. */
import { writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { runNode } from '../command/run-node.ts';
import { simulate } from '../command/simulate.ts';
import type { Bug } from './catalog.ts';
import type { Outcome } from './outcome.ts';

const WITHOUT_CHECK_LIMIT = '3m';

export async function simulateWithCheck(program: string, seeds: number): Promise<Outcome> {
  const { verdict, message, seeds: count, cpuSeconds } = await simulate(program, { seeds });
  return { verdict, message, count, cpuSeconds };
}

export async function simulateWithoutCheck(program: string, seeds: number): Promise<Outcome> {
  // It lies beside the program, so that relative paths stay right.
  const wrapper = join(dirname(program), 'without-check.js');
  writeFileSync(wrapper, `import program from './${basename(program)}';\nconst { check, ...rest } = program;\nexport default rest;\n`);
  const { seeds: count, ...simulation } = await simulate(wrapper, { seeds, until: WITHOUT_CHECK_LIMIT });
  return { ...simulation, count };
}

export async function stress(bug: Bug, program: string, cpuSeconds: number): Promise<Outcome> {
  const main = join(import.meta.dirname, 'stress', 'main.ts');
  const { stdout, stderr } = await runNode([main, bug.name, program, String(cpuSeconds)], dirname(program));
  return stdout === '' ? { verdict: 'unknown', message: stderr.trim(), count: 0, cpuSeconds: 0 } : (JSON.parse(stdout) as Outcome);
}
