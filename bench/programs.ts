/**
 * An ordinary Node.js service in the simulator: the notes of `examples/notes-service` on three servers, in the partitions that
 * each seed draws. What the servers ask each other for a client comes on top, and is not counted.
 */
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { defaultExportOf } from '../src/cli/index.ts';
import { drawProgramPlan, inTurn, simulatedProgram } from '../src/programs/index.ts';
import { simulate } from '../src/simulation/index.ts';
import { root } from '../tools/modules.ts';
import { type Figure, median } from './measure.ts';

export const name = 'programs';

const SEEDS = 200;
const SEEDS_OF_ROUND = 20;
/** Compilers take some thousands of requests. */
const WARM_UP = 2;

const file = join(root, 'examples', 'notes-service', 'program.ts');

export async function run(): Promise<Figure[]> {
  const { program, subject } = simulatedProgram(await defaultExportOf(file), file, pathToFileURL(file));
  const rounds: { readonly requests: number; readonly seconds: number }[] = [];
  for (let first = 1; first <= SEEDS; first += SEEDS_OF_ROUND) {
    const before = process.cpuUsage();
    let requests = 0;
    for (let seed = first; seed < first + SEEDS_OF_ROUND; seed++)
      requests += (await inTurn(() => simulate(subject, drawProgramPlan(subject, seed, program.nodes, program.faults)))).invoked;
    const { user, system } = process.cpuUsage(before);
    rounds.push({ requests, seconds: (user + system) / 1e6 });
  }
  const rates = rounds.slice(WARM_UP).map(({ requests, seconds }) => requests / seconds);
  const sum = (of: 'requests' | 'seconds'): number => rounds.reduce((total, round) => total + round[of], 0);
  return [
    {
      metric: 'requests of clients',
      value: Math.round(median(rates)),
      unit: 'requests per CPU-second',
      bar: '>= 700',
      note: `median of ${rates.length} rounds of ${SEEDS_OF_ROUND} seeds; best round ${Math.round(Math.max(...rates))}`,
    },
    {
      metric: `${SEEDS} seeds in one thread`,
      value: Math.round(sum('seconds') * 10) / 10,
      unit: 'CPU-seconds',
      bar: '<= 30',
      note: `${sum('requests')} requests, no warm-up`,
    },
  ];
}
