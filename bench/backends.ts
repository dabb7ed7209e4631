/**
 * Whether `lightcone check` gives the same verdict every time, on small services in six languages. Each has one bug, which FIXED=yes
 * removes. Two searches run at a time, and each figure notes how busy the machine was. `BACKENDS` selects services.
 * Needs the Debian packages below, and `npm` for Next.js.
 */
import { loadavg } from 'node:os';
import { join } from 'node:path';
import { installLocked } from '../test/frameworks/install.ts';
import { root } from '../tools/modules.ts';
import { runTool } from './command/run-tool.ts';
import { buildCommand, check } from './command/simulate.ts';
import type { Figure } from './measure.ts';

export const name = 'backends';

const RUNS = 10;

interface Backend {
  readonly folder: string;
  readonly packages: string;
  readonly findings: readonly string[];
}

const BACKENDS: { readonly [name: string]: Backend } = {
  django: {
    folder: 'examples/django',
    packages: 'gunicorn python3-django python3-psycopg2',
    findings: ['race:borrow+borrow:library_book', 'race:settle+settle:payments.example'],
  },
  php: { folder: 'examples/php', packages: 'php-cli php-mysql', findings: ['race:enrol+enrol:enrolments'] },
  rails: {
    folder: 'bench/backends/rails',
    packages: 'puma ruby-railties ruby-activerecord ruby-pg',
    findings: ['race:join+join:members'],
  },
  go: { folder: 'bench/backends/go', packages: 'golang-go golang-github-lib-pq-dev', findings: ['race:withdraw+withdraw:wallets'] },
  java: { folder: 'bench/backends/java', packages: 'default-jdk libpostgresql-jdbc-java', findings: ['race:redeem+redeem:bank.example'] },
  next: { folder: 'bench/backends/next', packages: 'postgresql', findings: ['race:like+like:posts'] },
};

function buildNext(): void {
  installLocked(new URL('backends/next/', import.meta.url));
  runTool('env', ['NEXT_TELEMETRY_DISABLED=1', 'node_modules/.bin/next', 'build'], join(root, 'bench/backends/next'));
}

async function measure(label: string, { folder, packages, findings }: Backend, isFixed: boolean): Promise<Figure> {
  const metric = `${label}: ${isFixed ? 'the fix passes' : 'exactly its bugs are found'}`;
  const wanted = isFixed ? 'pass' : findings.join();
  const wrong: string[] = [];
  for (let run = 0; run < RUNS; run++) {
    const result = await check(join(root, folder, 'program.mjs'), { FIXED: isFixed ? 'yes' : 'no' });
    if (run === 0 && /not found|No such file|No module/.test(result.message))
      return { metric, value: null, unit: 'runs', bar: `= ${RUNS}`, note: `needs ${packages}` };
    const got = result.findings.map((finding) => finding.name).join() || result.verdict;
    if (got !== wanted) wrong.push(got);
    console.log(`  ${metric}: ${got} ${got === 'unknown' ? result.message : ''}`);
  }
  const note = [`load average ${loadavg()[1]?.toFixed(1)}`, ...wrong].join('; ');
  return { metric, value: RUNS - wrong.length, unit: 'runs', bar: `= ${RUNS}`, note };
}

export async function run(): Promise<Figure[]> {
  const selected = process.env.BACKENDS?.split(',') ?? Object.keys(BACKENDS);
  buildCommand();
  if (selected.includes('next')) buildNext();
  const figures: Figure[] = [];
  for (const label of selected) {
    const backend = BACKENDS[label];
    if (backend === undefined) throw new Error(`LC_USAGE: BACKENDS takes ${Object.keys(BACKENDS).join(', ')}, not ${label}`);
    figures.push(...(await Promise.all([false, true].map((isFixed) => measure(label, backend, isFixed)))));
  }
  return figures;
}
