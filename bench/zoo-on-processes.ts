/** Whether `lightcone check` judges the services of the zoo as the simulator does (zoo/README.md). */
import { check } from './command/simulate.ts';
import type { Figure } from './measure.ts';
import { figuresOf } from './zoo/figures.ts';
import { runZoo, services } from './zoo/rows.ts';

export const name = 'zoo-on-processes';

/** Their bugs show only when a stall outlasts a lock, which takes simulated time. */
const NEED_SIMULATED_TIME = ['expiring-cart-lock'];

export async function run(): Promise<Figure[]> {
  const wanted = services.filter((service) => !service.databases.includes('sqlite') && !NEED_SIMULATED_TIME.includes(service.name));
  return figuresOf(await runZoo(wanted, check));
}
