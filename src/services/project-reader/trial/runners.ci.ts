/** It changes the working directory, and so it needs its own process. */
import { writeFileSync } from 'node:fs';
import { afterEach, expect, it } from 'vitest';
import { enterProject, leaveProject } from '../testing.ts';
import { NO_LISTENER } from './exploration.ts';
import { createSimulatedRunner } from './runners.ts';

afterEach(leaveProject);

const SEED = `import fs from 'node:fs';
if (fs.existsSync(new URL('seeded', import.meta.url))) throw new Error('seeded again');
fs.writeFileSync(process.env.DATA_DIR + '/data', 'rows');`;

it('a second trial of the same services neither runs the setup nor measures the start again', async () => {
  enterProject({}, [
    ['seed.mjs', SEED],
    [
      'server.mjs',
      "await fetch('https://count.example/start'); (await import('node:http')).createServer((_, answer) => answer.end()).listen(process.env.PORT);",
    ],
  ]);
  let starts = 0;
  const hosts = { 'https://count.example': () => Response.json(++starts) };
  const fields = { services: { api: { entry: '../server.mjs', nodes: 1 } }, setup: '../seed.mjs', hosts };
  const runner = createSimulatedRunner();
  const tryWith = (more: object) => runner.tryWork({ ...fields, ...more }, async () => starts, NO_LISTENER);
  expect(await tryWith({})).toMatchObject({ value: 2 });
  writeFileSync('seeded', '');
  expect(await tryWith({})).toMatchObject({ value: 3 });
  expect(await tryWith({ env: { MODE: 'other' } })).toMatchObject({ error: { message: expect.stringContaining('seeded again') } });
});
