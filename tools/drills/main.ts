/** `npm run drill -- NAME`: breaks a real system on this machine. Exit 1 if the watch is late, or speaks up without a fault. */
import { exitCodes, LightconeError } from '../../src/core/index.ts';
import type { Drill } from './drill.ts';
import { drills } from './drills.ts';

function named(name: string): Drill {
  const drill = Object.hasOwn(drills, name) ? drills[name] : undefined;
  if (drill !== undefined) return drill;
  const listed = Object.entries(drills).map(([each, { about }]) => `${each} (${about})`);
  throw new LightconeError('LC_USAGE', `there is no drill ${JSON.stringify(name)}; there are: ${listed.join(', ')}`, { name });
}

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

try {
  process.exitCode = await carriedOut(named(process.argv[2] ?? ''));
} catch (error) {
  if (!(error instanceof LightconeError)) throw error;
  console.error(error.code === 'LC_INTERRUPTED' ? error.message : `${error.code}: ${error.message}`);
  process.exitCode = error.exit;
}
