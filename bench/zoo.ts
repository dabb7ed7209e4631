/** How often the serial comparison is right about buggy services, and about correct but awkward ones (zoo/README.md). */
import { simulate } from './command/simulate.ts';
import type { Figure } from './measure.ts';
import { figuresOf } from './zoo/figures.ts';
import { runZoo, services } from './zoo/rows.ts';

export const name = 'zoo';

export const run = async (): Promise<Figure[]> => figuresOf(await runZoo(services, (program) => simulate(program, { seeds: 1 })));
