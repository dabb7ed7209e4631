import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { afterAll, assert, describe, expect, it } from 'vitest';
import { type Plan, simulate } from '../../../simulator/index.ts';
import { type Explanation, explanationLines } from '../../../verdicts/report/index.ts';
import type { Fault } from '../../../verdicts/scenario/index.ts';
import type { OperationContext } from '../../definition/index.ts';
import { inTurn } from '../run/simulation.ts';
import { searchedProgram } from '../search/searched-program.ts';
import { createFolder, folder } from '../testing.ts';
import { type ExplainOptions, explainRun } from './explain-run.ts';

afterAll(createFolder());
symlinkSync(fileURLToPath(new URL('../../../../node_modules', import.meta.url)), new URL('node_modules', folder));
writeFileSync(new URL('schema.sql', folder), 'CREATE TABLE t (id int PRIMARY KEY, n int); INSERT INTO t SELECT generate_series(1, 9), 0');

/** `setup` is line 1 of the service, and `lines` are those from 2 on. They get the number of their request as `id`. */
const service = (setup: string, ...lines: readonly string[]): string =>
  `import http from 'node:http'; ${setup}; http.createServer(async (request, response) => { const id = Number(request.url.slice(1));
${lines.join('\n')}
response.end(); }).listen(process.env.PORT);`;

const pool = (max: number): string =>
  `import pg from 'pg'; const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL, max: ${max} })`;
const withPostgres = { databases: ['postgres'], setup: './schema.sql' };
const START_MS = 1000;

interface Trial extends Pick<ExplainOptions, 'ofCause'> {
  readonly requests?: number;
  readonly faults?: readonly Fault[];
  readonly more?: object;
}

/** Sends all requests at once. `check` always fails. */
async function recorded(file: string, source: string, { requests = 2, faults = [], more = withPostgres, ofCause }: Trial = {}) {
  writeFileSync(new URL(file, folder), source);
  const operations = { call: ({ url, id }: OperationContext) => fetch(`${url}/${id}`, { method: 'POST' }) };
  const program = searchedProgram(
    { services: { api: { entry: file } }, operations, check: () => false, settleMs: 0, ...more },
    file,
    folder,
  );
  return inTurn(() => {
    const drawn = program.plan?.(1, 1, []) as Plan;
    const planned = Array.from({ length: requests }, (_, i) => ({
      ...(drawn.workload.planned?.[0] ?? assert.fail()),
      atUs: START_MS * 1000,
      client: i + 1,
      value: i + 1,
    }));
    const links = { ...drawn.links, minUs: 1000, maxUs: 1000 };
    const plan = { ...drawn, faults, links, clientLinks: links, durationMs: 2 * START_MS, workload: { ...drawn.workload, planned } };
    const { hash } = simulate(program.subject, plan);
    const run = explainRun(program.subject, { plan, hash }, { ofCause });
    expect(run.result.hash).toBe(hash);
    return run;
  });
}

const explained = async (...args: Parameters<typeof recorded>): Promise<Explanation> =>
  (await recorded(...args)).explanation ?? assert.fail();

const withoutFolder = (text: string): string => text.replaceAll(fileURLToPath(folder), '');

/** Each step as the path of its request, its text and its line. */
const sentBy = ({ actors, steps }: Explanation): string[] =>
  steps.map(({ actor, text, code }) =>
    withoutFolder(`${actors.find(({ label }) => label === actor)?.text.split(' ')[1]} ${text} at ${code[0]}`),
  );

describe('the explanation of a failure', () => {
  it('names the rows, results, connections and lines of a lost update', async () => {
    const source = service(
      pool(2),
      "const { rows } = await pool.query({ name: 'get', text: 'SELECT n FROM t WHERE id = $1', values: [3] });",
      "await pool.query('UPDATE t SET n = $2 WHERE id = $1', [3, rows[0].n + 1]);",
    );
    const text = withoutFolder(explanationLines(await explained('lost.mjs', source), 200).join('\n'));
    expect(text).toMatch(
      /^The race: A and B each read t \(id = 3\) before the other's write took effect\.\n {2}A: POST \/\d on api-1 -> 200\n/,
    );
    expect(text).toMatch(/B \* SELECT n FROM t WHERE id = 3\n +-> 1 row: n = 0.*\n +at lost\.mjs:2, postgres connection 2\n/);
    expect(text).toMatch(/A \* UPDATE t SET n = 1 WHERE id = 3\n +-> 1 row changed.*\n +at lost\.mjs:3, postgres connection 1\n/);
  });

  it('marks only the statements of the cause, at the callers of a shared helper', async () => {
    const texts = ['SELECT n FROM t WHERE id = 3', 'UPDATE t SET n = n - 1 WHERE id = 1', 'UPDATE t SET n = 1 WHERE id = 3'];
    const source = service(pool(2), 'const sql = (text) => pool.query(text);', ...texts.map((text) => `await sql('${text}');`));
    const ofCause = texts.toSpliced(1, 1).map((text) => ({ operation: 'call', role: 'harmful', text, source: null }) as const);
    const { steps } = await explained('cause.mjs', source, { ofCause });
    const marked = steps.flatMap(({ conflicts, code }) => (conflicts ? code.map(withoutFolder) : []));
    expect(new Set(marked)).toEqual(new Set(['cause.mjs:3', 'cause.mjs:5']));
  });

  it('gives each statement to its caller although a pool hands its one connection from request to request', async () => {
    const source = service(
      pool(1),
      "if (id % 2 === 0) await pool.query('SELECT n FROM t WHERE id = $1', [id]);",
      'else { const client = await pool.connect();',
      "await client.query('UPDATE t SET n = 1 WHERE id = $1', [id]);",
      'client.release(); }',
    );
    const explanation = await explained('pool.mjs', source, { requests: 5 });
    const expected = (id: number): string =>
      id % 2 === 0 ? `/${id} SELECT n FROM t WHERE id = ${id} at pool.mjs:2` : `/${id} UPDATE t SET n = 1 WHERE id = ${id} at pool.mjs:4`;
    expect(sentBy(explanation).sort()).toEqual([1, 2, 3, 4, 5].map(expected));
    expect([explanation.kind, explanation.legend]).toEqual(['sequence', null]);
  });

  it('finds no race between transactions that lock their row, and leaves out the request of `check`', async () => {
    const source = service(
      pool(2),
      "const client = await pool.connect(); await client.query('BEGIN'); await client.query('SELECT n FROM t WHERE id = 1 FOR UPDATE');",
      "await client.query('UPDATE t SET n = n + 1 WHERE id = 1'); await client.query('COMMIT'); client.release();",
    );
    const check = async ({ url }: OperationContext): Promise<boolean> => !(await fetch(`${url}/9`)).ok;
    const { headline, actors } = await explained('locked.mjs', source, { more: { ...withPostgres, check } });
    expect([headline, actors.length]).toEqual(['No fault took effect, and no race between statements was found.', 2]);
  });

  it('finds the callers of commands that Redis clients queue and write later, by their lines in TypeScript', async () => {
    writeFileSync(new URL('tsconfig.json', folder), '{}');
    const source = service(
      "import { createClient } from 'redis'; enum Step { One = 1 } const redis = await createClient({ url: process.env.REDIS_URL }).connect()",
      "const n: number = Number(await redis.get('n'));",
      "await redis.multi().set('n', n + Step.One).set('by', id).exec();",
    );
    const explanation = await explained('counter.mts', source, { more: { databases: ['redis'] } });
    expect(explanation.headline).toBe("The race: A and B each read n before the other's write took effect.");
    expect(sentBy(explanation)).toEqual(
      expect.arrayContaining([
        '/1 GET n at counter.mts:2',
        '/2 GET n at counter.mts:2',
        '/1 SET by 1 at counter.mts:3',
        '/2 SET by 2 at counter.mts:3',
      ]),
    );
  });

  const ADD = `import Redis from 'ioredis'; const [redis, blocking] = [1, 2].map(() => new Redis(process.env.REDIS_URL));
    async function add() { const n = Number(await redis.get('n')); await new Promise((done) => setTimeout(done, 50)); await redis.set('n', n + 1); }`;
  const RACE_ON_N = "The race: A and B each read n before the other's write took effect.";
  const withRedis = { databases: ['redis'], settleMs: 500 };

  it.each([
    ['one by one', "(async () => { for (;;) if (await blocking.brpop('jobs', 0)) add(); })()"],
    ['in a batch', "setInterval(async () => Promise.all(((await redis.lpop('jobs', 5)) ?? []).map(add)), 150)"],
  ])('gives a letter to each job that a poller fetches %s', async (_, poller) => {
    const source = service(`${ADD}; ${poller}`, "await redis.lpush('jobs', id);");
    const { headline, actors } = await explained(`poller-${poller.length}.mjs`, source, { more: withRedis });
    expect([headline, actors.map(({ text }) => text)]).toEqual([RACE_ON_N, ['a job on api-1', 'a job on api-1']]);
  });

  it('gives a letter to each job of a queue that fetches ahead, and shows its scripts in a few words', async () => {
    mkdirSync(new URL('own/node_modules/queue', folder), { recursive: true });
    writeFileSync(
      new URL('own/node_modules/queue/index.js', folder),
      `const takeJob = (redis) => redis.eval("return redis.call('rpop', KEYS[1])", 1, 'jobs');
      exports.work = async (redis, handle) => {
        for (const jobs = []; ; ) {
          const job = await takeJob(redis);
          if (job !== null) { jobs.push(job); continue; }
          while (jobs.length > 0) await void handle(jobs.shift());
          await new Promise((done) => setTimeout(done, 150));
        }
      };`,
    );
    const source = service(`${ADD}; import { work } from 'queue'; work(blocking, add)`, "await redis.lpush('jobs', 'job');");
    const { headline, actors } = await explained('own/queued.mjs', source, { more: withRedis });
    expect([headline, actors.map(({ text }) => text)]).toEqual([RACE_ON_N, ['a job of queue on api-1', 'a job of queue on api-1']]);
    const { steps } = await explained('own/queued.mjs', source, { requests: 1, more: withRedis });
    expect(steps.map(({ text }) => text)).toEqual(['LPUSH jobs job', 'a script of queue (takeJob)', 'GET n', 'SET n 1']);
  });

  it('shows a reset at its place, and the caller of the statement that it left unanswered', async () => {
    const source = service(
      `${pool(1)}; pool.on('error', () => {})`,
      "await pool.query('SELECT pg_sleep(0.5), $1::int', [id]).catch(() => {});",
    );
    const faults: Fault[] = [{ fault: 'action', name: 'reset', node: 'api-1', atMs: START_MS + 700 }];
    const explanation = await explained('reset.mjs', source, { faults });
    expect(explanation.headline).toBe('The fault: a connection from api-1 to postgres is reset.');
    expect(explanation.steps.map(({ result }) => result?.replace(/row:.*/, 'row'))).toEqual([
      '1 row',
      'no answer: the connection was lost',
      undefined,
    ]);
    expect(sentBy(explanation).slice(0, 2).sort()).toEqual([1, 2].map((id) => `/${id} SELECT pg_sleep(0.5), ${id}::int at reset.mjs:2`));
  });

  it('records the database as the node that a fault hits, if the fault was aimed at a statement', async () => {
    const source = service(pool(1), "await pool.query('SELECT count(*) FROM pg_class');");
    const options = { peer: 'postgres', moment: 'after', request: 'read' };
    const faults: Fault[] = [{ fault: 'action', name: 'network-outage', node: 'api-1', options, atMs: START_MS, forMs: 100 }];
    const { records } = await recorded('outage.mjs', source, { faults });
    expect(records.filter((record) => 'x-faultAt' in record)).toMatchObject([{ 'x-faultAt': 'api-1', 'x-faultHit': 'postgres' }]);
  });

  it('does not give a statement that a proxy cut off to the code that opened its connection', async () => {
    const source = service(
      `${pool(1)}; pool.on('error', () => {}).on('connect', (client) => client.on('error', () => {})); await pool.query('SELECT 1')`,
      'const client = await pool.connect();',
      "await client.query('SELECT pg_sleep(0.5)').catch(() => {});",
    );
    const faults: Fault[] = [{ fault: 'action', name: 'close', node: 'api-1', atMs: START_MS + 200 }];
    expect(sentBy(await explained('closed.mjs', source, { requests: 1, faults }))).toContain('/1 SELECT pg_sleep(0.5) at closed.mjs:3');
  });

  it('opens on the uncaught error with its stack, the fault before it and the call that was in flight', async () => {
    const source = service(
      'const give = (why) => { throw new Error(why); }',
      "await fetch('https://pay.example/slow', { signal: AbortSignal.timeout(300) }).catch(() => undefined);",
      "give('no answer');",
    );
    const hosts = { 'https://pay.example': () => new Promise<never>(() => undefined) };
    const faults: Fault[] = [{ fault: 'pause', node: 'api-1', atMs: START_MS + 100, forMs: 50 }];
    const { kind, headline, steps } = await explained('crash.mjs', source, { requests: 1, faults, more: { hosts } });
    expect([kind, headline]).toEqual([
      'crash',
      'The crash: api-1 ends with Error: no answer. The last fault before it: api-1: stands still.',
    ]);
    expect(steps.map((step) => step.kind)).toEqual(['call', 'fault', 'fault', 'crash']);
    expect(steps[0]).toMatchObject({ text: 'GET pay.example/slow', result: 'no answer', notes: ['in flight at the fault'] });
    expect(steps.at(-1)?.code.map(withoutFolder)).toEqual(['give (crash.mjs:1)', expect.stringMatching(/crash\.mjs:3\)$/)]);
  });
});
