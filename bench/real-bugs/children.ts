/** Runs the simulator, or the stress test, on an installed program, in a process of its own. */
import { writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { runNode } from '../command/run-node.ts';
import { simulate } from '../command/simulate.ts';
import type { Bug } from './catalog.ts';
import { mayBeRightFinding, type Outcome, rightFinding } from './outcome.ts';

const WITHOUT_CHECK_LIMIT = '60s';

export async function simulateWithCheck(program: string, seeds: number): Promise<Outcome> {
  const { verdict, message, seeds: count, cpuSeconds } = await simulate(program, { seeds });
  return { verdict, message, count, cpuSeconds };
}

/** Stops at a finding with a promising name. If its details then show another cause, the search runs again, to its end. */
export async function simulateWithoutCheck(bug: Bug, program: string, seeds: number): Promise<Outcome> {
  // It lies beside the program, so that relative paths stay right.
  const wrapper = join(dirname(program), 'without-check.js');
  writeFileSync(wrapper, `import program from './${basename(program)}';\nconst { check, ...rest } = program;\nexport default rest;\n`);
  const options = { seeds, until: WITHOUT_CHECK_LIMIT, shrinks: false };
  const stopped = await simulate(wrapper, { ...options, stopsAt: (name) => mayBeRightFinding(bug, name) });
  const isFinal = !stopped.wasInterrupted || rightFinding(bug, stopped) !== undefined;
  const { verdict, message, seeds: count, cpuSeconds, findings } = isFinal ? stopped : await simulate(wrapper, options);
  return { verdict, message, count, cpuSeconds, findings };
}

export async function stress(bug: Bug, program: string, cpuSeconds: number): Promise<Outcome> {
  const main = join(import.meta.dirname, 'stress', 'main.ts');
  const { stdout, stderr } = await runNode([main, bug.name, program, String(cpuSeconds)], dirname(program));
  return stdout === '' ? { verdict: 'unknown', message: stderr.trim(), count: 0, cpuSeconds: 0 } : (JSON.parse(stdout) as Outcome);
}
