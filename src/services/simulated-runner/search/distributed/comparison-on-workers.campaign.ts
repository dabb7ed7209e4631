/** A comparison that is merged from portions has the result of one that runs as a whole. The portions run in this thread. */
import { mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { afterAll, expect, it } from 'vitest';
import { compareWithSerialRuns, type SimulatedComparisonResult } from '../comparison/compare.ts';
import { type SearchedProgram, searchedProgram } from '../searched-program.ts';
import { compareOnWorkers } from './comparison-on-workers.ts';
import { readTask } from './description.ts';
import type { Workers } from './ordered-results.ts';
import { Portions } from './portions.ts';
import { type PortionResult, sealResult } from './results.ts';

const folder = mkdtempSync(join(tmpdir(), 'lightcone-portions-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

symlinkSync(fileURLToPath(new URL('../../../../../node_modules', import.meta.url)), join(folder, 'node_modules'));
writeFileSync(
  join(folder, 'server.mjs'),
  `import http from 'node:http';
  import Redis from 'ioredis';
  const redis = new Redis(process.env.REDIS_URL).on('error', () => {});
  const routes = {
    racy: async (key) => redis.set(key, Number(await redis.get(key)) + 1),
    atomic: (key) => redis.incr(key),
    logged: (key) => redis.multi().incr(key).set('last', Math.random()).exec(),
  };
  http.createServer(({ url }, response) => {
    const [, route, key] = url.split('/');
    routes[route](key).then(() => response.end(), () => response.writeHead(503).end());
  }).listen(process.env.PORT);`,
);

const KEY = Buffer.alloc(32, 1);
const REQUEST = { nodes: 2, faults: ['kill'], keepGoing: true } as const;

function programOf(paths: { readonly [operation: string]: string }, more: object = {}): SearchedProgram {
  const operations = Object.entries(paths).map(([name, path]) => [
    name,
    ({ url }: { url: string }) => fetch(url + path, { method: 'POST' }),
  ]);
  const definition = { entry: './server.mjs', nodes: 2, databases: ['redis'], operations: Object.fromEntries(operations), ...more };
  return searchedProgram(definition, 'program.mjs', pathToFileURL(join(folder, 'program.mjs')));
}

/** `change` alters what a worker reports. */
async function onWorkers(simulated: SearchedProgram, change = (result: PortionResult) => result) {
  const portions = await Portions.survey(simulated, REQUEST);
  const [open, notices] = [[] as string[], [] as string[]];
  const workers: Workers = {
    id: 'search',
    obstacle: null,
    joined: 1,
    get hasRoom() {
      return open.length < 3;
    },
    describe: () => undefined,
    add: (task) => void open.push(task),
    async exchange(onAnswer) {
      for (const task of open.splice(0).reverse()) {
        const content = sealResult(KEY, task, change(await portions.compare(readTask(task)?.number as number)));
        onAnswer({ kind: 'result', worker: 'w', reason: '', task, content });
      }
    },
  };
  const note = (text: string): void => void notices.push(text);
  const result = await compareOnWorkers(simulated, REQUEST, { workers, key: KEY, goesOn: () => true, addGap: note, onNotice: note });
  return { result, notices, portions };
}

const summaryOf = ({ findings, coverage, ...rest }: SimulatedComparisonResult) => ({
  ...rest,
  findings: findings.map(({ name, aliases, details, failure }) => [name, aliases, details, failure.result.hash]),
  coverage: { ...coverage, experiments: 0 },
});

it('portions of several units give the findings, duplicates and notes of the whole, in any order', async () => {
  const atomic = Array.from({ length: 8 }, (_, i) => [`add${i}`, '/atomic/a']);
  const paths = { racy: '/racy/a', known: '/racy/b', logged: '/logged/a', ...Object.fromEntries(atomic), other: '/atomic/b' };
  const more = {
    accept: { 'race:known+*': 'known', 'retry:*': 'known' },
    ignore: ['last', 'nothing'],
    atLeastOnce: ['other'],
    compare: true,
  };
  const simulated = programOf(paths, more);
  const whole = await compareWithSerialRuns(simulated, REQUEST);
  const { result, notices, portions } = await onWorkers(simulated);
  expect(whole.findings.map(({ name }) => name)).toEqual(
    expect.arrayContaining(['race:racy+racy:a', 'race:known+known:b', 'redelivery:other:b']),
  );
  expect(whole.findings.flatMap(({ aliases }) => aliases)).toContain('race:add7+racy:a');
  expect([summaryOf(result), notices]).toEqual([summaryOf(whole), []]);
  const [before, , after] = [await portions.compare(9), await portions.compare(0), await portions.compare(9)];
  expect([before.reports.length, after]).toEqual([2, before]);
});

it('a finding of a worker that does not come again is a gap', async () => {
  const withFinding = ({ survey, reports }: PortionResult) => ({
    survey,
    reports: reports.map((each) => ({ ...each, findings: ['race:x'] })),
  });
  const { result } = await onWorkers(programOf({ add: '/atomic/a' }, { accept: { 'retry:*': 'known' } }), withFinding);
  expect(result.gaps).toEqual(['a worker found race:x, which did not come again here']);
});

it('the reports of a worker with another survey do not count', async () => {
  const withoutFindings = ({ reports }: PortionResult) => ({
    survey: 'other',
    reports: reports.map((each) => ({ ...each, findings: [] })),
  });
  const { result, notices } = await onWorkers(programOf({ racy: '/racy/a' }), withoutFindings);
  expect(result.findings.map(({ name }) => name)).toContain('race:racy+racy:a');
  expect(notices).toContain('portion 0 runs here, because the operations did something else on w');
});
