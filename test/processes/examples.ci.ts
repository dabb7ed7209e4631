/** The examples in Python and PHP, on Debian's packages. */

import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { describe, expect, it } from 'vitest';
import { findBinary } from '../../src/clusters/adapters/index.ts';
import { whyNoFence } from '../../src/services/real-runner/index.ts';
import { root } from '../../tools/modules.ts';
import { gunicorn, php } from '../../tools/servers.ts';
import { programIn, search } from './projects.ts';

async function searchExample(name: string, file: string, options = {}) {
  const folder = join(root, 'examples', name);
  const steps: string[] = [];
  const program = programIn(folder, (await import(pathToFileURL(join(folder, file)).href)).default);
  const { findings, gaps, left } = await search(program, { ...options, onStep: (step) => steps.push(step) });
  return { names: findings.map(({ name }) => name), gaps, left, starts: steps.filter((step) => step === 'starting the services').length };
}

describe.skipIf(whyNoFence() !== null)('the examples', { timeout: 300_000 }, () => {
  it.skipIf(findBinary(gunicorn) === null)('Django pays a fee twice', async () => {
    const only = 'race:settle+settle:payments.example';
    expect(await searchExample('django', 'program.mjs', { only })).toMatchObject({ names: [only], gaps: [] });
  });

  it.skipIf(findBinary(php) === null)('PHP gives the last seat twice, and its late first login costs no new start', async () => {
    expect(await searchExample('php', 'program.mjs')).toEqual({ names: ['race:enrol+enrol:enrolments'], gaps: [], left: [], starts: 1 });
  });

  it.skipIf(findBinary(php) === null)('the fix in PHP passes', async () => {
    expect(await searchExample('php', 'fixed.mjs')).toMatchObject({ names: [], gaps: [], left: [] });
  });
});
