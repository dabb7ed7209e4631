/** What a return to a starting state and a start of the services cost, counted in requests, starts and reads. */
import { join } from 'node:path';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { type ExperimentRequest, type Outcome, type StartingState, stateBefore } from '../../src/services/experiments/index.ts';
import { whyNoFence } from '../../src/services/real-runner/index.ts';
import { openRunner, ProcessView, Session } from '../../src/services/real-runner/testing.ts';
import { writeHar } from '../../src/services/recording/index.ts';
import { entryOf, requestOf } from '../../src/services/recording/testing.ts';
import { programIn, service, shop, writeProject } from './projects.ts';

/** Answers with the requests that the rows and a file have seen. */
const LOG = `await sql('INSERT INTO log (path) VALUES ($1)', [request.url]);
require('node:fs').appendFileSync('seen.txt', request.url);
const rows = (await sql('SELECT * FROM log')).map(({ path }) => path).join('');
response.write(rows + ' ' + require('node:fs').readFileSync('seen.txt'));`;

/** The recording has the requests `add`, `buy`, `pay` and `ship`. */
async function openShop(server: string) {
  const folder = writeProject({
    'server.cjs': server,
    'seen.txt': '',
    'schema.sql': 'CREATE TABLE log (id serial PRIMARY KEY, path text); CREATE TABLE coupons (state text)',
  });
  const entries = ['add', 'buy', 'pay', 'ship'].map((name) => entryOf(requestOf(`POST /${name}`)));
  writeHar(join(folder, 'program.recording.har'), { entries, notTested: [] });
  const session = new Session(programIn(folder, { ...shop, operations: {}, nodes: 1 }), { isFenced: true });
  onTestFinished(() => session.close());
  const runner = await openRunner(session);
  /** Returns the last answer, with the numbers of requests and starts that the experiment has taken. */
  async function run(start: StartingState, operations = [String(start.before)], processes: ExperimentRequest['processes'] = 'any') {
    const { startCount } = session.deployment;
    let requests = 0;
    session.onAnswer = () => void requests++;
    const calls = operations.map((operation, i) => ({ operation, id: i + 1, variant: 0, instance: 0, settleMs: 0 }));
    const schedule = { kind: 'serial', turns: calls.map(({ id }) => ({ id })) } as const;
    const { outcome } = await runner.reply({ experiment: { start, prefix: [], calls, schedule, settleMs: 0, probes: [] }, processes });
    const answer = (outcome as Outcome).answers.at(-1);
    return { answer: answer?.ok ? answer.body : answer?.status, requests, starts: session.deployment.startCount - startCount };
  }
  return { session, runner, run };
}

const saw = (paths: string, requests: number, starts = 0) => ({ answer: `${paths} ${paths}`, requests, starts });
const WITHOUT_BUY = { before: 'pay', without: ['buy'] };

describe.skipIf(whyNoFence() !== null)('in the fence', { timeout: 120_000 }, () => {
  it('a kept state comes back without a replay, also after a restart, until it is old or may lack a job', async () => {
    const { run, runner } = await openShop(service(LOG));
    expect(await run(stateBefore('buy'))).toEqual(saw('/add/buy', 2));
    expect(await run(stateBefore('ship'))).toEqual(saw('/add/buy/pay/ship', 3));
    expect(await run({ before: 'ship', without: ['buy'] })).toEqual(saw('/add/pay/ship', 2));
    expect(await run(stateBefore('buy'), ['buy'], 'fresh')).toEqual(saw('/add/buy', 1, 1));
    expect(await run(stateBefore('ship'))).toEqual(saw('/add/buy/pay/ship', 1));

    runner.states?.settleMs.set('pay', 10);
    expect(await run({ before: 'ship', without: ['buy'] })).toEqual(saw('/add/pay/ship', 2));

    const { now } = Date;
    const clock = vi.spyOn(Date, 'now').mockImplementation(() => now() + 300_000);
    onTestFinished(() => clock.mockRestore());
    await run({ before: 'ship', without: ['buy'] });
    expect(await run(stateBefore('buy'))).toEqual(saw('/add/buy', 2));
  });

  it('a loaded state is replayed if a refusal is due to the memory of a process, but not if it is due to another call', async () => {
    const { run, runner } = await openShop(
      service(`if (request.url === '/add' || request.url === '/ship') globalThis.hasCart = request.url === '/add';
        if (request.url === '/pay' && !hasCart) return response.writeHead(404).end();
        if (request.url === '/buy' && (await sql("SELECT FROM log WHERE path = '/pay'")).length > 0) return response.writeHead(409).end();
        ${LOG}`),
    );
    await run(WITHOUT_BUY);
    await run(stateBefore('add'));
    expect(await run(WITHOUT_BUY, ['pay', 'buy'])).toEqual({ answer: 409, requests: 3, starts: 0 });
    await run(stateBefore('ship'));
    // A replay is refused too, so the build stays.
    const builds = runner.states?.pruneBuilds();
    expect(await run(stateBefore('ship'), ['buy'])).toEqual({ answer: 409, requests: 6, starts: 0 });
    expect(runner.states?.pruneBuilds()).toEqual(builds);
    await run(stateBefore('ship'));
    expect(await run(WITHOUT_BUY, ['buy', 'pay'])).toMatchObject({ answer: '/add/buy/pay /add/buy/pay', starts: 0 });

    await run(stateBefore('buy'));
    await run(stateBefore('ship'));
    expect(await run({ before: 'ship', without: ['buy', 'pay'] }, ['pay'])).toMatchObject({ answer: '/add/pay /add/pay', starts: 0 });
    await run(stateBefore('buy'));
    expect(runner.states?.pruneBuilds().size).toBe(0);
  });

  it('a loaded state is replayed if the memory of a process lets a request succeed with fewer writes', async () => {
    const { run } = await openShop(
      service(`if (request.url === '/add' || request.url === '/pay') globalThis.hasCoupon = request.url === '/add';
        await sql("INSERT INTO log (path) VALUES ('')");
        if (hasCoupon) response.write((await sql("INSERT INTO coupons VALUES ('used') RETURNING state"))[0].state);`),
    );
    for (const operation of ['buy', 'ship']) await run(stateBefore(operation));
    expect(await run(stateBefore('buy'), ['buy', 'buy'])).toMatchObject({ answer: 'used', starts: 0 });
  });

  it('a slow start rarely lists the sockets, and a restart does not wait for the migrations of the first start', async () => {
    const { prototype } = ProcessView;
    const [listings, counts] = [vi.spyOn(prototype, 'listeningEndpoints'), vi.spyOn(prototype, 'readSocketCounts')];
    onTestFinished(() => void vi.restoreAllMocks());
    // For Lightcone, nothing listens during the first 60 polls, however fast the machine is.
    listings.mockReturnValue([]);
    let listingCount = 0;
    counts.mockImplementation(() => {
      if (counts.mock.calls.length < 60) return 'none';
      listingCount = listings.mock.calls.length;
      vi.restoreAllMocks();
      return 'one';
    });
    const migrate = `if ((await sql('SELECT FROM log')).length === 0) await sql("INSERT INTO log (path) VALUES ('')")`;
    const { run, session } = await openShop(
      `(async () => { ${service(LOG, `await (async () => { ${migrate}; return process.env.PORT; })()`)} })()`,
    );
    expect(listingCount).toBeGreaterThan(0);
    expect(listingCount).toBeLessThan(25);

    await run(stateBefore('add'));
    const waits = vi.spyOn(session.waiting, 'until');
    expect((await run(stateBefore('add'), ['add'], 'fresh')).starts).toBe(1);
    expect(waits.mock.settledResults.filter(({ value }) => value === false)).toEqual([]);
  });
});
