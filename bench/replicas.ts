/**
 * What one replica adds to a seed. The services of the gallery do almost nothing themselves, so this is close to the worst case.
 * Each seed runs with the replica and without, in turn, under the default faults. The servers' CPU time is included.
 */
import type { OperationsDefinition } from '../src/services/definition/index.ts';
import { inTurn, searchedProgram } from '../src/services/simulated-runner/index.ts';
import { simulate } from '../src/simulator/index.ts';
import { cpuMs } from './cpu-of-family.ts';
import type { Figure } from './measure.ts';

export const name = 'replicas';

/** Twice the cycle of the faults' themes with replicas. */
const SEEDS = 66;

/** Returns what runs one seed, and tells its CPU time. */
function runner(definition: OperationsDefinition, url: URL): (seed: number) => Promise<number> {
  const { subject, plan, program } = searchedProgram({ ...definition, engine: 'real' }, definition.name ?? '', url);
  return async (seed) => {
    const before = cpuMs();
    const drawn = await inTurn(() => plan?.(seed, program.nodes, program.faults));
    if (drawn !== undefined) await inTurn(() => simulate(subject, drawn));
    return cpuMs() - before;
  };
}

async function compare(folder: string, server: string): Promise<Figure> {
  const url = new URL(`../examples/replicas/${folder}/fixed.ts`, import.meta.url);
  const { default: definition } = (await import(url.href)) as { readonly default: OperationsDefinition };
  const { replicas: _, ...alone } = definition;
  const [withReplica, without] = [runner(definition, url), runner(alone, url)];
  // The first seed includes the setup, and compiles the modules.
  for (const run of [withReplica, without]) await run(0);
  let [withMs, withoutMs] = [0, 0];
  for (let seed = 1; seed <= SEEDS; seed++) {
    withMs += await withReplica(seed);
    withoutMs += await without(seed);
  }
  return {
    metric: `a seed of ${folder} with a replica of ${server}`,
    value: Math.round((100 * withMs) / withoutMs) / 100,
    unit: 'times the CPU time without',
    bar: '<= 2',
    note: `${Math.round(withMs / SEEDS)} ms and ${Math.round(withoutMs / SEEDS)} ms, means of ${SEEDS} seeds`,
  };
}

export async function run(): Promise<Figure[]> {
  return [await compare('overselling', 'PostgreSQL'), await compare('lost-lock', 'Redis')];
}
