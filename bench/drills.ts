/**
 * How long `lightcone watch` takes to alert after each fault of the drills, on real servers with default settings.
 * `npm run drill` checks the deadlines that the documentation promises.
 */
import { drills } from '../tools/drills/drills.ts';
import { runRow } from '../tools/drills/table/run-row.ts';
import { drillTable } from '../tools/drills/table/table.ts';
import { NO_SLOWER, type Timing } from './measure.ts';

export const name = 'drills';
export const rounds = 1;

/** The rows of the table of drills that are measured too. */
const ROWS = ['redis-lost-writes', 'etcd-minority', 'etcd-altered-data', 'etcd-flapping-leader'];

/** The watch polls once a second, and the fault and its detection each fall somewhere between two polls. */
const POLLED = { unit: 's', bar: NO_SLOWER, resolution: 2 };

export async function timings(): Promise<Timing[]> {
  const figures: Timing[] = [];
  for (const [metric, drill] of Object.entries(drills)) {
    const { foundAfterMs, falseAlerts } = await drill.run(() => {}, new AbortController().signal);
    if (foundAfterMs === null) throw new Error(`the watch did not find the fault of ${metric}`);
    const note = `one run, from the start of the fault; ${falseAlerts.length} alerts before it`;
    figures.push({ metric, value: foundAfterMs / 1000, ...POLLED, note });
  }
  for (const row of drillTable.flatMap(({ rows }) => rows)) {
    if (!ROWS.includes(row.name) || !('alert' in row.expected)) continue;
    const { foundAfterMs } = await runRow(row, { isTimed: true });
    if (foundAfterMs === null) throw new Error(`the watch did not find the fault of ${row.name}`);
    figures.push({ metric: row.name, value: foundAfterMs / 1000, ...POLLED, note: 'one run, from the end of the fault' });
  }
  return figures;
}
