import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { threadId } from 'node:worker_threads';
import { afterAll, expect, it, vi } from 'vitest';
import { LightconeError } from '../../base/core/index.ts';
import { type CampaignResult, campaign, noResults, type ProtocolDefinition, runSeed } from '../../simulator/index.ts';
import { defaultExportOf } from '../shell/user-module.ts';
import type { ProtocolThreadData } from './protocol-thread.ts';
import { protocolNamed } from './protocols.ts';
import { searchInThreads } from './seed-threads.ts';
import { threadScript } from './simulation-pool.ts';

const folder = mkdtempSync(join(tmpdir(), 'lightcone-threads-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));
const script = threadScript('protocol-thread');
const totals = ({ failures, runs, steps, acknowledged, coverage, stalled, evidence }: CampaignResult) => ({
  failures: failures.map(({ seed, replay }) => ({ seed, replay })),
  counts: [runs, steps, acknowledged, [...coverage], [...stalled]],
  evidence,
});

it.each([
  ['a correct protocol', undefined],
  ['a mutant', 'reads-once'],
])('threads give the totals and the first failure of one thread for %s', { timeout: 120_000 }, async (_, mutant) => {
  const subject = protocolNamed('abd').subject(mutant);
  const options = mutant === undefined ? {} : { mutant };
  const range = { firstSeed: 3, seeds: mutant === undefined ? 12 : 200 };
  const here: number[] = [];
  const runHere = (seed: number): CampaignResult => {
    here.push(seed);
    return runSeed({ ...options, subject }, seed).results;
  };
  const data: ProtocolThreadData = { called: 'abd', blackBox: false, options };
  // This thread is spent after the first seed.
  const threads = { script, data, runHere, threads: 2, isWorthThreads: () => true, isSpent: () => true };
  const alone = campaign({ ...options, subject, ...range });
  expect([alone.failures.length, alone.runs > 2]).toEqual([mutant === undefined ? 0 : 1, true]);
  expect(totals(await searchInThreads(threads, range, noResults(subject)))).toEqual(totals(alone));
  expect(here).toEqual([3]);
});

/** A user's file. `inOtherThread` is its code for a node that another thread creates. */
async function searchFile(name: string, inOtherThread: string, failing?: number) {
  const [file, mark] = [join(folder, `${name}.mjs`), join(folder, `${name}.mark`)];
  writeFileSync(
    file,
    `import { writeFileSync } from 'node:fs';
    import { threadId } from 'node:worker_threads';
    import { abd } from ${JSON.stringify(new URL('../../protocols/quorum/verify/index.ts', import.meta.url).href)};
    export default { ...abd, subject: () => ({ ...abd.subject(), drawSettings(random) {
      if (threadId !== ${threadId}) { writeFileSync(${JSON.stringify(mark)}, ''); ${inOtherThread} }
      return abd.subject().drawSettings(random);
    } }) };`,
  );
  const subject = ((await defaultExportOf(file)) as ProtocolDefinition).subject();
  const here: number[] = [];
  const runHere = async (seed: number): Promise<CampaignResult> => {
    while (seed > 1 && !existsSync(mark)) await sleep(10);
    here.push(seed);
    if (seed === failing) throw new LightconeError('LC_USAGE', `seed ${seed} is refused`);
    return runSeed({ subject }, seed).results;
  };
  const data: ProtocolThreadData = { called: file, blackBox: false, options: {} };
  const threads = { script, data, runHere, threads: 2, isWorthThreads: () => true };
  const result = await searchInThreads(threads, { firstSeed: 1, seeds: 6 }, noResults(subject));
  expect(totals(result)).toEqual(totals(campaign({ subject, seeds: 6 })));
  return here;
}

it("this thread shares the seeds of a user's file with another", { timeout: 120_000 }, async () => {
  expect(await searchFile('shared', '')).not.toContain(3);
});

it.each(['throw new Error("broken")', 'process.exit(0)'])(
  'a seed whose thread ends by %s is run here',
  { timeout: 120_000 },
  async (code) => {
    const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => undefined);
    expect(await searchFile(code.slice(0, 5), code)).toContain(3);
    expect(warn.mock.calls.map(([text]) => text)).toEqual(code.startsWith('throw') ? [expect.stringContaining('Error: broken')] : []);
    warn.mockRestore();
  },
);

it('the error of a seed ends the search', { timeout: 120_000 }, async () => {
  await expect(searchFile('refused', '', 2)).rejects.toThrow('seed 2 is refused');
});
