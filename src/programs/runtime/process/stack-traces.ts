/**
 * Services send stack traces in their answers and write them to files, so these must not depend on who runs the simulation: a
 * trace ends where the simulated world begins, and leaves out what stands in for Node.js. Packages that write traces in their
 * own way do so for their process alone. The scenario of a test is not touched: its test runner reads its traces.
 */
import { fileURLToPath } from 'node:url';
import { type Life, onSwitch, perLife } from './life.ts';

type Manner = Pick<ErrorConstructor, 'stackTraceLimit' | 'prepareStackTrace'>;

const OWN_FOLDER = fileURLToPath(new URL('../..', import.meta.url));

function tell(error: Error, sites: readonly NodeJS.CallSite[]): string {
  const lines = sites.map(String);
  const end = lines.findIndex((line) => line.startsWith('Life.run'));
  const inside = (end < 0 ? lines : lines.slice(0, end)).filter((line) => !line.includes(OWN_FOLDER));
  return [Error.prototype.toString.call(error), ...inside].join('\n    at ');
}

const mannerNow = (): Manner => ({ stackTraceLimit: Error.stackTraceLimit, prepareStackTrace: Error.prepareStackTrace });

export function simulateStackTraces(): void {
  const mannerOf = perLife((): Manner => ({ stackTraceLimit: 10, prepareStackTrace: tell }));
  let real: Manner = mannerNow();
  let placed: Life | null = null;
  onSwitch((life) => {
    if (placed === null) real = mannerNow();
    else Object.assign(mannerOf(placed), mannerNow());
    placed = life?.listener === null ? life : null;
    Object.assign(Error, placed === null ? real : mannerOf(placed));
  });
}
