/** A finding that was announced reaches each output, however the command ends. Only a real process shows that. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, expect, it, onTestFinished, vi } from 'vitest';
import { readRuns } from '../findings/page/testing.ts';
import { run } from '../shell/main.ts';
import { commandIn, recordingIo, type Started } from '../testing.ts';

const folder = mkdtempSync(join(tmpdir(), 'lightcone-handover-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));
const read = (name: string): string => readFileSync(join(folder, name), 'utf8');

const NAME = 'race:add+add:total';
const SUMMARY = 'one after the other: a later total gets 2; overlapping: 1';
const HARM = 'the answer to a later total is 1 instead of 2';
const LOOP = 'for (;;);';

writeFileSync(
  join(folder, 'service.mjs'),
  `import { createServer } from 'node:http';
  let count = 0;
  createServer(async (request, response) => {
    if (request.method === 'GET') return response.end(String(count));
    const seen = count;
    await fetch('https://rates.example/');
    count = seen + 1;
    response.end();
  }).listen(process.env.PORT);`,
);

/** The comparison finds a lost update. Then `check` of the first seed does `afterFinding`. */
function start(name: string, afterFinding: string, options: string, environment: NodeJS.ProcessEnv = {}): Started {
  writeFileSync(
    join(folder, `${name}.mjs`),
    `const { _rawDebug: printAtOnce } = process;
    let checks = 0;
    export default { entry: './service.mjs', nodes: 1, faults: [], compare: true, hosts: { 'https://rates.example': () => new Response() },
      operations: { add: ({ url }) => fetch(url, { method: 'POST' }), total: ({ url }) => fetch(url) },
      check() { if (++checks > 1) { ${afterFinding} } } };`,
  );
  const line = `simulate ./${name}.mjs --keep-going --parallel 1 ${options}`.trim();
  const command = commandIn(folder).started(line, { LIGHTCONE_STUCK_SECONDS: '0', ...environment });
  onTestFinished(() => void command.child.kill('SIGKILL'));
  return command;
}

it.each([
  ['Ctrl-C', ['SIGINT']],
  ['a second Ctrl-C', ['SIGINT', 'SIGINT']],
  ['SIGTERM', ['SIGTERM']],
] as const)('%s in a run that loops gives the report, and exit code 1', async (_, signals) => {
  const command = start('signal', `printAtOnce('looping'); ${LOOP}`, '--verbose');
  await new Promise((resolve) => command.child.stderr?.on('data', (text) => String(text).includes('looping') && resolve(null)));
  await vi.waitUntil(() => command.out().includes(`found ${NAME}`), { timeout: 100_000 });
  for (const [index, signal] of signals.entries()) {
    if (index > 0) await sleep(1500);
    command.child.kill(signal);
  }
  const { code, out, err } = await command.ended;
  expect([code, out.match(/^FINDING/gm)?.length, err]).toEqual([1, 1, expect.not.stringContaining('LC_STUCK')]);
  expect(out).toContain(HARM);
  expect(out).toContain('The requests, in the order in which they ran.');
  expect(out).toContain(`Check your fix: npx lightcone simulate ./signal.mjs --only ${NAME}`);
});

it('a run that is stuck leaves the finding in JSON and in each file, and the saved run repeats it', async () => {
  const files = '--json --junit a.xml --html a.html --save a.json';
  const { code, out, err } = await start('stuck', LOOP, files, { LIGHTCONE_STUCK_SECONDS: '5' }).ended;
  expect([code, err]).toEqual([1, expect.stringContaining('LC_STUCK: seed 1 made no progress')]);
  expect(JSON.parse(out)).toMatchObject({ verdict: 'violation', findings: [{ summary: SUMMARY }], left: [expect.any(String)] });
  expect(read('a.xml')).toContain('failures="1" errors="1"');
  expect(readRuns(read('a.html')).join()).toContain(SUMMARY);
  const repeated = await commandIn(folder).lightcone('simulate ./stuck.mjs --scenario a.json');
  expect([repeated.code, repeated.out]).toEqual([1, expect.stringContaining(HARM)]);
});

it('findings of the comparison and of a seed get one line while the search goes on, and are explained once at its end', async () => {
  writeFileSync(
    join(folder, 'early.mjs'),
    `export default { entry: './service.mjs', nodes: 1, faults: [], compare: true, hosts: { 'https://rates.example': () => new Response() },
      operations: { add: ({ url }) => fetch(url, { method: 'POST' }), total: ({ url }) => fetch(url) },
      check() { throw new Error('always wrong'); } };`,
  );
  const io = recordingIo();
  const code = await run(['simulate', join(folder, 'early.mjs'), '--keep-going', '--seeds', '1'], { ...io, progress: io.out });
  const events = io.outText().match(/^(found \S+|FINDING.*|comparing|1 seed|VIOLATION)/gm) ?? [];
  expect([code, ...events.filter((event, i) => event !== events[i - 1])]).toEqual([
    1,
    'found check:always-wrong',
    'comparing',
    `found ${NAME}`,
    'comparing',
    '1 seed',
    `FINDING 1  ${NAME}`,
    'FINDING 2  check:always-wrong',
    'VIOLATION',
  ]);
});

it('memory that runs out loses no finding', async () => {
  const fill = 'for (const kept = []; ; ) kept.push(Array.from({ length: 100000 }, (_, at) => ({ at })));';
  const { code, out, err } = await start('memory', fill, '', { NODE_OPTIONS: '--max-old-space-size=150' }).ended;
  expect([code, out, err]).toEqual([1, expect.stringContaining(HARM), expect.stringContaining('LC_MEMORY')]);
});
