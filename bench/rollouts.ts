/**
 * What a rollout adds to a seed. Each seed runs as a rollout and, in turn, as an ordinary seed of the new release with the default
 * faults. The servers' CPU time is included. The runs that learn each release come once in a search, and are given apart.
 */
import type { OperationsDefinition } from '../src/services/definition/index.ts';
import { searchedProgram, seedsInThisThread } from '../src/services/simulated-runner/index.ts';
import { cpuMs } from './cpu-of-family.ts';
import type { Figure } from './measure.ts';

export const name = 'rollouts';

const SEEDS = 50;
/** They have each script, and compile the modules. */
const FIRST_SEEDS = 4;
const FOLDERS = ['renamed-column', 'job-payload', 'cache-format'];

/** Returns what runs some seeds, and tells their CPU time. */
function runner(definition: OperationsDefinition, url: URL): (firstSeed: number, seeds: number) => Promise<number> {
  const run = seedsInThisThread(searchedProgram({ ...definition, engine: 'real' }, definition.name ?? '', url), { keepGoing: true });
  return async (firstSeed, seeds) => {
    const before = cpuMs();
    await run({ firstSeed, seeds });
    return cpuMs() - before;
  };
}

async function compare(folder: string): Promise<Figure> {
  const url = new URL(`../examples/upgrades/${folder}/safe.ts`, import.meta.url);
  const { default: definition } = (await import(url.href)) as { readonly default: OperationsDefinition };
  const { upgradeFrom: _, ...alone } = definition;
  const [rollout, ordinary] = [runner(definition, url), runner(alone, url)];
  const firstMs = [await rollout(1, FIRST_SEEDS), await ordinary(1, FIRST_SEEDS)].map(Math.round);
  let [rolloutMs, ordinaryMs] = [0, 0];
  for (let seed = FIRST_SEEDS + 1; seed <= FIRST_SEEDS + SEEDS; seed++) {
    rolloutMs += await rollout(seed, 1);
    ordinaryMs += await ordinary(seed, 1);
  }
  const means = `${Math.round(rolloutMs / SEEDS)} ms and ${Math.round(ordinaryMs / SEEDS)} ms, means of ${SEEDS} seeds`;
  return {
    metric: `a rollout of ${folder}`,
    value: Math.round((100 * rolloutMs) / ordinaryMs) / 100,
    unit: 'times the CPU time of an ordinary seed',
    bar: '<= 2.5',
    note: `${means}; the ${FIRST_SEEDS} seeds before them, with all preparation, took ${firstMs[0]} ms and ${firstMs[1]} ms`,
  };
}

export async function run(): Promise<Figure[]> {
  const figures: Figure[] = [];
  for (const folder of FOLDERS) figures.push(await compare(folder));
  return figures;
}
