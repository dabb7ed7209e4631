/** The serial comparison in threads. The pool starts them at once, so no test depends on how long the comparison takes. */
import { readFileSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeEach, describe, expect, it, vi } from 'vitest';
import { byLevel } from '../../../test/support/level.ts';
import { searchedProgram, searchWith } from '../../services/simulated-runner/index.ts';
import { createFolder, folder } from '../../services/simulated-runner/testing.ts';
import { defaultExportOf } from '../shell/user-module.ts';
import { ExperimentThreadPool } from './experiment-threads.ts';

afterAll(createFolder());

let warnings: string[];
beforeEach(() => {
  warnings = [];
  const spy = vi.spyOn(process, 'emitWarning').mockImplementation((warning, type) => {
    if (String(type) === 'LightconeWarning') warnings.push(String(warning));
  });
  return () => spy.mockRestore();
});

class EagerPool extends ExperimentThreadPool {
  override areWorthStarting(): boolean {
    return true;
  }

  override get isReady(): boolean {
    return true;
  }
}

/** Each path has a counter, and only /safe increments it atomically. */
const serviceWith = (onStart: string): string => `import { createServer } from 'node:http';
${onStart}
const counts = {};
createServer(async ({ method, url }, response) => {
  if (method === 'GET') return response.end(JSON.stringify(counts));
  const seen = counts[url] ?? 0;
  await fetch('https://rates.example/');
  counts[url] = (url === '/safe' ? counts[url] ?? 0 : seen) + 1;
  response.end();
}).listen(process.env.PORT);`;

/** `inThread` runs when another thread loads the definition. */
const programWith = (name: string, inThread: string): string => `import { appendFileSync } from 'node:fs';
import { workerData } from 'node:worker_threads';
let body = '';
if (workerData?.slot) { appendFileSync(new URL('${name}.log', import.meta.url), '.'); ${inThread} }
const post = (path) => ({ url }) => fetch(url + path, { method: 'POST', body });
export default {
  entry: './${name}-service.mjs', nodes: 1, faults: [], hosts: { 'https://rates.example': () => new Response() },
  operations: { like: post('/likes'), view: post('/safe'), total: ({ url }) => fetch(url) },
};`;

/** Expects the result of one thread. Returns the number of threads that have loaded the definition. */
async function expectSameResult(name: string, inThread = '', onStart = ''): Promise<number> {
  const file = fileURLToPath(new URL(`${name}.mjs`, folder));
  writeFileSync(file, programWith(name, inThread));
  writeFileSync(new URL(`${name}-service.mjs`, folder), serviceWith(onStart));
  const simulated = searchedProgram(await defaultExportOf(file), file, folder);
  const search = async (createThreads?: () => EagerPool) => {
    const { verdict, findings, left, comparison } = await searchWith(simulated, { firstSeed: 1, seeds: 1, keepGoing: true, createThreads });
    return { verdict, left, gaps: comparison?.gaps, findings: findings.map(({ name, failure }) => [name, failure.replay]) };
  };
  const alone = await search();
  expect(alone).toMatchObject({ verdict: 'violation', left: [], findings: [[expect.stringContaining('like+like'), expect.anything()]] });
  expect(await search(() => new EagerPool({ file, simulated, release: {}, mostThreads: 2, startCostMs: 0 }))).toEqual(alone);
  return readFileSync(new URL(`${name}.log`, folder), 'utf8').length;
}

describe('two threads give the findings and replays of one', { timeout: 180_000 }, () => {
  it('when both work', async () => {
    await expectSameResult('plain');
    expect(warnings).toEqual([]);
  });

  if (byLevel({ test: true, all: false })) return;

  it('when a thread is spent, and is replaced', async () => {
    const leak = 'if (globalThis.kept?.push(0) === 12) kept.push(new ArrayBuffer(600 * 2 ** 20));';
    expect(await expectSameResult('leaking', 'globalThis.kept = [];', leak)).toBeGreaterThan(2);
    expect(warnings).toEqual([]);
  });

  it('when a thread fails in the middle of the comparison', async () => {
    await expectSameResult('zoned', 'globalThis.starts = [];', "if (globalThis.starts?.push(0) === 6) process.env.TZ = 'Asia/Tokyo';");
    expect(warnings).toEqual([expect.stringContaining('a service has set a time zone, so the comparison went on in one thread')]);
  });

  it('when the definition sends other requests in a thread', async () => {
    await expectSameResult('unsteady', "body = 'other';");
    expect(warnings).toEqual([expect.stringContaining('the definition behaves differently each time it is loaded')]);
  });
});
