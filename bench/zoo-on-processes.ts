/** Whether `lightcone check` judges the services of the zoo as the simulator does (zoo/README.md). */
import { check } from './command/simulate.ts';
import type { Figure } from './measure.ts';
import { figuresOf } from './zoo/figures.ts';
import { runZoo, services } from './zoo/rows.ts';

export const name = 'zoo-on-processes';

export async function run(): Promise<Figure[]> {
  return figuresOf(await runZoo(services, check));
}
