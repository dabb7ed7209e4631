/** Bugs in which a file guards a statement. They involve a timer, and the wait after a crash. */
import { describe, expect, it } from 'vitest';
import { whyNoFence } from '../../src/services/real-runner/index.ts';
import { programIn, STOCK, search, service, shop, writeProject } from './projects.ts';

const SELL = "await sql('UPDATE stock SET amount = amount - 1');";

describe.skipIf(whyNoFence() !== null)('in the fence', { timeout: 300_000 }, () => {
  it.each([
    [
      'an overlap',
      [],
      /^race:buy\+buy/,
      `setTimeout(async () => { if (!fs.existsSync('done')) { ${SELL} fs.writeFileSync('done', ''); } }, 100);`,
    ],
    [
      'a crash',
      ['kill'],
      /^retry:buy/,
      `if (!fs.existsSync('done')) { fs.writeFileSync('done', '', { flag: 'wx' }); await sql('SELECT amount FROM stock'); ${SELL} }`,
    ],
  ] as const)('the search finds %s between a marker file and the write that it guards', async (_, interruptions, name, handler) => {
    const folder = writeProject({ 'server.cjs': `const fs = require('node:fs');${service(handler)}`, 'schema.sql': STOCK });
    const { findings } = await search(programIn(folder, shop), {
      interruptions,
      only: interruptions.length > 0 ? 'retry:buy' : undefined,
      keepGoing: false,
      // Otherwise, what overlapping jobs also give in a serial run is listed for review.
      strict: interruptions.length === 0,
    });
    expect(findings).toMatchObject([{ name: expect.stringMatching(name) }]);
  });
});
