/** Faults, the comparison and explanations on connections of `node:http2`. grpc.campaign.ts has the packages of gRPC. */
import http2 from 'node:http2';
import { text } from 'node:stream/consumers';
import { afterAll, expect, it } from 'vitest';
import type { OperationContext } from '../../definition/index.ts';
import { compareWithSerialRuns } from '../search/comparison/compare.ts';
import { explainFindings } from '../search/findings/explain-findings.ts';
import { searchedProgram } from '../search/searched-program.ts';
import { incident, runScript, serving, writeService } from '../testing/scripts.ts';
import { createFolder, folder } from '../testing.ts';

afterAll(createFolder());

const BACKEND = `
  const db = new (await import('node:sqlite')).DatabaseSync(process.env.DATA_DIR + '/counter.db');
  db.exec('CREATE TABLE IF NOT EXISTS counter AS SELECT 0 AS n');
  (await import('node:http2')).createServer(({ url }, response) => {
    const [, name, value] = url.split('/');
    console.log(name);
    if (name === 'set') db.prepare('UPDATE counter SET n = ?').run(value);
    setTimeout(() => response.end(String(db.prepare('SELECT n FROM counter').get().n)), name === 'slow' ? 100 : 0);
  }).on('session', (session) => session.on('error', () => {})).listen(process.env.PORT);`;

/** All calls share one connection. */
const CALL = `
  const [http2, { text }] = [await import('node:http2'), await import('node:stream/consumers')];
  let session;
  function call(path) {
    if (session?.destroyed !== false) session = http2.connect('http://backend:8080').on('error', () => {});
    return text(session.request({ ':method': 'POST', ':path': path }).end());
  }`;

const servicesOf = (handler: string) => ({
  gateway: { entry: writeService(CALL + serving(handler)) },
  backend: { entry: writeService(BACKEND), port: 8080 },
});

it.each([
  ['before', 'POST /fast', 'ECONNRESET,ECONNRESET', []],
  ['after', 'POST /slow', 'ECONNRESET,0', ['1 slow', '1 fast']],
] as const)(
  'a reset %s %s hits that call, although both begin together and end out of order',
  async (moment, statement, answer, printed) => {
    const services = servicesOf(
      "return (await Promise.all(['/slow', '/fast'].map((path) => call(path).catch(({ code }) => code)))).join();",
    );
    const faults = [incident('reset', 'gateway-1', 500, { options: { moment, statement } })];
    const { answers, lines } = await runScript({ services }, { faults, durationMs: 2000 });
    expect([answers, lines.filter((line) => /^1 (slow|fast)$/.test(line))]).toEqual([[answer], printed]);
  },
);

it('the comparison holds one answer while another request uses the connection, and blames each call on its request', async () => {
  const services = servicesOf("await call('/set/' + (Number(await call('/get')) + 1));");
  const add = ({ url, id }: OperationContext) => fetch(`${url}/${id}`, { method: 'POST' });
  const program = searchedProgram({ services, operations: { add }, faults: [] }, 'test', folder);
  const { findings } = await compareWithSerialRuns(program, { nodes: 2, faults: [], keepGoing: false });
  expect(findings.map(({ name, details }) => [name, details.at(-2)])).toEqual([
    ['race:add+add:counter', 'add waits for the answer to POST /get, while another add runs on the same instance.'],
  ]);
  const { value } = await explainFindings(program, findings, { limitMs: 0, nowMs: () => 0 }).next();
  expect(value?.run?.explanation?.steps.map(({ actor, text }: { actor: string; text: string }) => `${actor} ${text}`)).toEqual([
    'A POST backend-1/get',
    'B POST backend-1/get',
    'B POST backend-1/set/1',
    'A POST backend-1/set/1',
  ]);
});

it('an operation cannot use the session of another client process', async () => {
  let session: http2.ClientHttp2Session | undefined;
  const call = ({ url }: OperationContext) => {
    session ??= http2.connect(url);
    return text(session.request());
  };
  const run = runScript({ entry: writeService(BACKEND), operations: { call } }, { callsMs: [1000, 1500], durationMs: 2000 });
  await expect(run).rejects.toThrow('uses a session of HTTP/2 that another process has opened');
});

it('`atLeastOnce` refuses an operation that uses HTTP/2', async () => {
  const call = ({ url }: OperationContext) => text(http2.connect(url).request({ ':path': '/set/1' }));
  const program = searchedProgram({ entry: writeService(BACKEND), operations: { call }, atLeastOnce: ['call'] }, 'test', folder);
  await expect(compareWithSerialRuns(program, { nodes: 1, faults: [], keepGoing: false })).rejects.toMatchObject({
    code: 'LC_NOT_SIMULATED',
    message: expect.stringContaining('an operation in `atLeastOnce` uses HTTP/2 or gRPC'),
  });
});
