/** Runs the functions of a benchmark in this checkout and in the tree of another commit, each call in a new process. */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { root } from '../../tools/modules.ts';
import type { Benchmark, Figure, Side, Timing } from '../measure.ts';
import { type ComparedTiming, compareTimings } from './ratios.ts';

const DEFAULT_ROUNDS = 2;

/** Each function returns null if its process failed. */
export interface Runner {
  run(): Figure[] | null;
  prepare(): [] | null;
  timings(): Timing[] | null;
}

export function withRunner<T>({ name, nodeOptions = [] }: Benchmark, tree: string, use: (runner: Runner) => T): T {
  const side: Side = { checkout: root, folder: mkdtempSync(join(tmpdir(), 'lightcone-bench-')) };
  const result = join(side.folder, 'result.json');
  const call = (part: keyof Runner) => () => {
    rmSync(result, { force: true });
    const args = [join(root, 'tools', 'bench-child.ts'), join(tree, 'bench', `${name}.ts`), part, JSON.stringify(side), result];
    const { status } = spawnSync(process.execPath, [...nodeOptions, ...args], { cwd: tree, stdio: ['ignore', 'inherit', 'inherit'] });
    return status === 0 ? JSON.parse(readFileSync(result, 'utf8')) : null;
  };
  try {
    return use({ run: call('run'), prepare: call('prepare'), timings: call('timings') });
  } finally {
    rmSync(side.folder, { recursive: true, force: true });
  }
}

/** The side that begins changes with each round, so that a drift of the machine's speed favours neither. Null if our side failed. */
export function alternate(benchmark: Benchmark, ours: Runner, theirs: Runner | null, askedRounds?: number): ComparedTiming[] | null {
  const isPrepared = (runner: Runner): boolean => benchmark.prepare === undefined || runner.prepare() !== null;
  if (!isPrepared(ours)) return null;
  const [ourRounds, theirRounds]: [Timing[][], Timing[][]] = [[], []];
  let canTheyRun = theirs !== null && isPrepared(theirs);
  const runTheirs = (): void => {
    const timings = canTheyRun ? (theirs?.timings() ?? null) : null;
    if (timings === null) canTheyRun = false;
    else theirRounds.push(timings);
  };
  const rounds = askedRounds ?? benchmark.rounds ?? DEFAULT_ROUNDS;
  for (let round = 0; round === 0 || (round < rounds && canTheyRun); round++) {
    if (round % 2 === 1) runTheirs();
    const timings = ours.timings();
    if (timings === null) return null;
    ourRounds.push(timings);
    if (round % 2 === 0) runTheirs();
  }
  return compareTimings(ourRounds, theirs === null ? null : theirRounds);
}
