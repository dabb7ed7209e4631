/** The table of the guide to stores without a leader: what each level costs, measured with the store's own nodes. */
import { publishedTimes } from '../src/production/plan/index.ts';
import { levelNames } from '../src/protocols/quorum/index.ts';
import { measureStore } from '../src/protocols/quorum/verify/testing.ts';

const TRIALS = 2000;

const at = (times: readonly number[], share: number): string => (times[Math.floor(times.length * share)] as number).toFixed(1);

function told(times: readonly number[]): string {
  const ascending = [...times].sort((a, b) => a - b);
  return `${at(ascending, 0.5)} / ${at(ascending, 0.99)}`;
}

export function levelTable(): string {
  const rows = levelNames.map((level) => {
    const { behind, readMs, writeMs } = measureStore(level, publishedTimes['LinkedIn, disks'], TRIALS);
    const fresh = (behind.filter((count) => count === 0).length / TRIALS) * 100;
    return `| \`${level}\` | ${fresh.toFixed(0)} % | ${told(readMs)} | ${told(writeMs)} |`;
  });
  return ['| level | reads that find the write | read, ms | write, ms |', '|---|---|---|---|', ...rows].join('\n');
}
