/** `lightcone record` names what exceeds a limit as soon as it happens, and keeps the rest of the recording. */
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { whyNoFence } from '../../src/services/real-runner/index.ts';
import { readHar } from '../../src/services/recording/index.ts';
import { lightcone } from '../support/command-line.ts';
import { STOCK, service, shop, writeProject } from './projects.ts';

const HANDLER = `if (request.url === '/import') await sql('INSERT INTO stock SELECT generate_series(2, 10002)');
else await sql('UPDATE stock SET amount = amount - 1 WHERE id = 1');
if (request.url === '/export') response.write('x'.repeat(10_000_001));`;

const CLIENT = `const post = async (path, body) => {
  const response = await fetch(process.env.BASE_URL + path, { method: 'POST', body });
  await response.text();
  console.log(path, response.status);
};
await post('/buy');
await post('/sync', JSON.stringify(Array(100_001).fill(1)));
await post('/upload', Buffer.alloc(20_000_001));
for (const path of ['/export', '/import', '/sell']) await post(path);`;

describe.skipIf(whyNoFence() !== null)('the recorder (needs the fence)', () => {
  it('leaves out huge bodies and a request that changes too many rows, and records the requests around them', async () => {
    const folder = writeProject({
      'server.cjs': service(HANDLER),
      'schema.sql': STOCK,
      'program.mjs': `export default ${JSON.stringify({ ...shop, operations: undefined })};`,
      'client.mjs': CLIENT,
    });
    const { code, out, err } = await lightcone(folder, ['record', './program.mjs', '--run', `${process.execPath} client.mjs`]);
    expect([code, err], out).toEqual([0, expect.stringMatching(/\/sync 413.*\/upload 413.*\/export 200/s)]);
    const { entries, notTested } = readHar(join(folder, 'program.recording.har'));
    expect(notTested).toEqual([
      'POST /sync, whose body had more than 100,000 values',
      'POST /upload, whose body had more than 20 MB',
      'the answer to POST /export, whose body had more than 10 MB',
      'POST /import, which wrote more than 10,000 rows or keys',
    ]);
    for (const line of notTested) expect(out.slice(0, out.indexOf('POST /sell'))).toContain(`  not recorded: ${line}: `);
    expect(entries.map(({ name, response, effects }) => [name, response.body, effects])).toEqual(
      ['buy', 'export', 'sell'].map((name) => [name, '', [{ kind: 'update', place: 'stock' }]]),
    );
  });
});

it.for([
  ['check', 'change less\n'],
  ['simulate', 'change less, or set `compare: false`\n'],
] as const)('`%s` refuses too many changes with advice that it accepts', async ([verb, advice], { skip }) => {
  if (verb === 'check' && whyNoFence() !== null) skip('needs the fence');
  const operations = "{ load: ({ url }) => fetch(url + '/import', { method: 'POST' }) }";
  const folder = writeProject({
    'server.cjs': service(HANDLER),
    'schema.sql': STOCK,
    'program.mjs': `export default { ...${JSON.stringify(shop)}, nodes: 1, operations: ${operations} };`,
  });
  const { code, err } = await lightcone(folder, [verb, './program.mjs', '--only', 'race:load+load:stock']);
  expect([code, err]).toEqual([2, expect.stringContaining(advice)]);
});
