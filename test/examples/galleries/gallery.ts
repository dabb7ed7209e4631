/** The long tests of the examples that have a bug and its fix. Each gallery has its own campaign. */
import { spawnSync } from 'node:child_process';
import { expect, it } from 'vitest';
import { root } from '../../../tools/modules.ts';
import { EXAMPLE_SEEDS } from '../../support/level.ts';
import { threadedServers } from '../../support/threaded-servers.ts';
import { expectFound, type races } from '../races.ts';

/** Each seed of a replica set starts three servers. */
const TIMEOUT_MS = 7_200_000;
const MISSING_FAULTS = 'faults that no run had: ';

for (const { env } of threadedServers) Object.assign(process.env, env);
// Only the finding is compared, and shrinking a run of a replica set takes minutes.
process.env.LIGHTCONE_SHRINK_SECONDS = '1';

/** Each search is a command of its own: a process keeps the modules of every seed, some megabytes each. */
function expectPass(folder: string, seeds: number, ...options: string[]) {
  const args = ['bin/lightcone.js', 'simulate', `./examples/${folder}/fixed.ts`, '--seeds', String(seeds), '--json', ...options];
  const env = { ...process.env, LIGHTCONE_ENGINE: 'real' };
  const { stdout, stderr } = spawnSync(process.execPath, args, { cwd: root, env, encoding: 'utf8' });
  const report = stdout === '' ? stderr : JSON.parse(stdout);
  expect(report).toMatchObject({ verdict: 'pass', seeds });
  const lines: string[] = report.not_tested;
  const missing = lines.find((line) => line.startsWith(MISSING_FAULTS));
  return { missingFaults: missing?.slice(MISSING_FAULTS.length).split(', ') ?? [], notTested: lines.filter((line) => line !== missing) };
}

export function testFixes(gallery: typeof races): void {
  it.for(gallery)(`%s passes ${EXAMPLE_SEEDS} seeds and every kind of fault with its fix`, { timeout: TIMEOUT_MS }, ([folder]) => {
    const { missingFaults, notTested } = expectPass(folder, EXAMPLE_SEEDS);
    expect(notTested).toEqual([]);
    // A rare kind, such as the crash of a database, first comes after about 40 seeds.
    for (const fault of missingFaults) expect(expectPass(folder, 2, '--faults', fault).missingFaults).toEqual([]);
  });
}

export function testBugsAndFixes(gallery: typeof races): void {
  it.each(gallery)('%s has a bug that the default faults show within 50 seeds', expectFound);
  testFixes(gallery);
}
