/** How long `lightcone watch` takes to alert after each fault of the drills, on real servers with default settings. */
import { drills } from '../tools/drills/drills.ts';
import type { Figure } from './measure.ts';

export const name = 'drills';

export async function run(): Promise<Figure[]> {
  const figures: Figure[] = [];
  for (const [metric, drill] of Object.entries(drills)) {
    const { foundAfterMs, falseAlerts } = await drill.run(() => {}, new AbortController().signal);
    if (foundAfterMs === null) throw new Error(`the watch did not find the fault of ${metric}`);
    const note = `one run, from the start of the fault; ${falseAlerts.length} alerts before it`;
    figures.push({ metric, value: foundAfterMs / 1000, unit: 's', bar: `<= ${drill.withinMs / 1000}`, note });
  }
  return figures;
}
