/** What `lightcone check --quick` finds in the zoo (zoo/README.md). */
import { searchQuickly } from './command/simulate.ts';
import type { Figure } from './measure.ts';
import { quickFiguresOf } from './zoo/figures.ts';
import { runZoo, services } from './zoo/rows.ts';

export const name = 'zoo-on-processes-quick';

export const run = async (): Promise<Figure[]> => quickFiguresOf(await runZoo(services, (program) => searchQuickly('check', program)));
