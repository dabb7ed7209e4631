/** `npm run drill -- NAME`: breaks a real system on this machine. Exit 1 if the watch is late, or speaks up without a fault. */
import { exitCodes, LightconeError } from '../../src/base/core/index.ts';
import type { Drill } from './drill.ts';
import { drills } from './drills.ts';
import { recoveryDrills, recoveryDrillsNamed, runRecoveryDrills } from './recover/recovery-drills.ts';
import type { DrillRow } from './table/row.ts';
import { runRow } from './table/run-row.ts';
import { drillList, drillTable } from './table/table.ts';

function named(name: string): Drill {
  const drill = Object.hasOwn(drills, name) ? drills[name] : undefined;
  if (drill !== undefined) return drill;
  throw new LightconeError('LC_USAGE', `there is no drill ${JSON.stringify(name)}; \`npm run drill -- list\` names them all`, { name });
}

/** One line for each drill of `watch` and of `recover`. */
const allDrills = (): string[] => [
  ...drillList(),
  ...Object.entries(drills).map(([name, { about, withinMs }]) => `${name}: ${about}; expects an alert within ${withinMs / 1000} s`),
  ...recoveryDrills.map(({ name, situation }) => `${name}: ${situation}`),
];

async function carriedOut({ about, withinMs, run }: Drill): Promise<number> {
  console.log(`Drill: ${about}.\n`);
  const interruption = new AbortController();
  process.once('SIGINT', () => interruption.abort());
  const { foundAfterMs, falseAlerts } = await run((text) => console.log(text), interruption.signal);
  const found = foundAfterMs === null ? 'The watch did not find it' : `The watch found it after ${Math.round(foundAfterMs)} ms`;
  console.log(`${found} (at most ${withinMs} ms). Without the fault it printed ${falseAlerts.length} alerts.`);
  for (const line of falseAlerts) console.log(`  ${line}`);
  return foundAfterMs !== null && foundAfterMs <= withinMs && falseAlerts.length === 0 ? exitCodes.pass : exitCodes.violation;
}

/** The rows of the table with one of these names. The first word of a name stands for all rows of a system. */
function rowsNamed(names: readonly string[]): readonly DrillRow[] {
  return drillTable.flatMap(({ rows, missing }) => {
    const chosen = rows.filter(({ name }) => names.includes(name) || names.includes(name.split('-')[0] ?? ''));
    if (chosen.length > 0 && missing().length > 0)
      throw new LightconeError('LC_ENVIRONMENT', `the drill needs ${missing().join(', ')}: npx lightcone doctor`);
    return chosen;
  });
}

async function runRows(rows: readonly DrillRow[]): Promise<number> {
  const interruption = new AbortController();
  process.once('SIGINT', () => interruption.abort());
  let code: number = exitCodes.pass;
  for (const row of rows) {
    const { foundAfterMs, failures, output } = await runRow(row, { isTimed: true, signal: interruption.signal });
    if (rows.length === 1 || failures.length > 0) console.log(output);
    const found = foundAfterMs === null ? '' : ` (alert after ${(foundAfterMs / 1000).toFixed(1)} s)`;
    console.log([`${failures.length === 0 ? 'PASS' : 'FAIL'} ${row.name}: ${row.situation}${found}`, ...failures].join('\n  '));
    if (failures.length > 0) code = exitCodes.violation;
  }
  return code;
}

try {
  const rows = rowsNamed(process.argv.slice(2));
  const recoveries = recoveryDrillsNamed(process.argv.slice(2));
  if (process.argv[2] === 'list') console.log(allDrills().join('\n'));
  else if (recoveries.length > 0) process.exitCode = await runRecoveryDrills(recoveries);
  else process.exitCode = rows.length > 0 ? await runRows(rows) : await carriedOut(named(process.argv[2] ?? ''));
} catch (error) {
  if (!(error instanceof LightconeError)) throw error;
  console.error(error.code === 'LC_INTERRUPTED' ? error.message : `${error.code}: ${error.message}`);
  process.exitCode = error.exit;
}
