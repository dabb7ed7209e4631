/** How tasks and their answers cross a real NATS server. The tasks themselves take no time. */
import { randomBytes } from 'node:crypto';
import { afterAll, afterEach, beforeAll, describe, expect, it, vi } from 'vitest';
import {
  type ProgramSlot,
  QueuedSearch,
  queueAddress,
  runWorker,
  searchWork,
  type TaskAnswer,
  type TaskEnd,
} from '../../src/clusters/suites/index.ts';
import { orderSubject, RUNS } from '../../src/clusters/suites/testing.ts';
import { eventually, GREETER, Machines, natsServer, WITHOUT_NATS } from './machines.ts';

vi.setConfig({ testTimeout: 600_000 });

const SMALL_MESSAGES = 'max_payload: 20000';
const echo = async (task: string): Promise<TaskEnd> => ({ kind: 'result', content: Buffer.from(task) });

describe.skipIf(natsServer === null)(`the tasks of a search${WITHOUT_NATS}`, () => {
  const machines = new Machines();
  const ends: (() => Promise<unknown>)[] = [];

  beforeAll(() => machines.startServer(SMALL_MESSAGES));
  afterEach(async () => {
    for (const end of ends.splice(0)) await end();
  });
  afterAll(() => machines.close());

  function work(run: (task: string) => Promise<TaskEnd>, prove: ProgramSlot['prove'] = async () => null, nowMs = () => performance.now()) {
    let isStopped = false;
    const log: string[] = [];
    const settings = { address: queueAddress(machines.url), slots: 1, worker: `w${ends.length}`, stopped: () => isStopped, nowMs };
    const slot: ProgramSlot = { prove, run: (_, task) => run(task) };
    const over = runWorker({ ...settings, log: (line) => log.push(line) }, [searchWork(new Map([['program.mjs', [slot]]]))]);
    ends.unshift(() => {
      isStopped = true;
      return over;
    });
    return log;
  }

  async function open(tasks: readonly string[], description = Buffer.from('about'), program = './program.mjs') {
    const search = await QueuedSearch.open({ address: queueAddress(machines.url), program, nowMs: () => performance.now(), onNotice() {} });
    ends.push(() => search.close());
    search.describe(description);
    for (const task of tasks) search.add(task);
    const answers: TaskAnswer[] = [];
    const exchange = () => search.exchange((answer) => answers.push(answer));
    const until = (isReached: () => boolean) => eventually(() => exchange().then(isReached)).toBe(true);
    return { search, answers, exchange, until };
  }

  it('carries a description and a result that exceed the size of a message', async () => {
    const description = randomBytes(100_000);
    const seen: Uint8Array[] = [];
    work(
      async () => ({ kind: 'result', content: description.toReversed() }),
      async (search) => (seen.push(search.description) > 0 ? null : ''),
    );
    const { answers, until } = await open(['seed-1'], description);
    await until(() => answers.length === 1);
    expect([description.equals(seen[0] as Uint8Array), description.compare(answers[0]?.content.toReversed() as Uint8Array)]).toEqual([
      true,
      0,
    ]);
  });

  it('answers with an error if a result exceeds the limit for all its parts', async () => {
    work(async () => ({ kind: 'result', content: new Uint8Array(17 * 2 ** 20) }));
    const { answers, until } = await open(['seed-1']);
    await until(() => answers.length === 1);
    expect(answers).toMatchObject([{ kind: 'error', reason: 'its result of 17825792 bytes is too large to be sent' }]);
  });

  it('takes one answer for a task that was delivered twice', async () => {
    const { search, answers, exchange, until } = await open(['seed-1']);
    await exchange();
    await machines.withQueue(({ streams }) => streams.publish(orderSubject(search.id, 'seed-1')));
    search.add('seed-2');
    const log = work(echo);
    await until(() => answers.some(({ task }) => task === 'seed-2'));
    expect(log.filter((line) => line.includes('seed-1: done'))).toHaveLength(2);
    expect(answers.map(({ task }) => task)).toEqual(['seed-1', 'seed-2']);
  });

  it('abandons a task that has ended five processes', async () => {
    const log = work(async () => ({ kind: 'returned', reason: 'its process ended with SIGKILL' }));
    const { answers, until } = await open(['seed-1']);
    await until(() => answers.length === 1);
    expect(answers).toMatchObject([{ kind: 'abandoned', reason: '5 processes ended in the middle of it' }]);
    expect(log.filter((line) => line.includes('SIGKILL'))).toHaveLength(5);
  });

  it('gives no task to a worker that differs, or that was not allowed the program', async () => {
    const log = work(echo, async () => 'Node.js differs\u001b[2J');
    const [differing, other] = [await open(['seed-1']), await open(['seed-1'], undefined, './other.mjs')];
    await other.exchange();
    await differing.until(() => differing.search.obstacle?.includes('same code') === true);
    expect(differing.search.obstacle).toBe('no worker has the same code and servers (w0: Node.js differs [2J)');
    expect([other.search.obstacle, log]).toEqual(['no worker may run ./other.mjs', [expect.stringContaining('taking no part')]]);
  });

  it.each(['kept', 'lost'] as const)('loses no task if the server is killed and its disk is %s', async (disk) => {
    const tasks = ['seed-1', 'seed-2', 'seed-3', 'seed-4'];
    let noteRestart = (): void => undefined;
    const restarted = new Promise<void>((resolve) => {
      noteRestart = resolve;
    });
    const begun: string[] = [];
    work(async (task) => (begun.push(task) === 2 ? restarted.then(() => echo(task)) : echo(task)));
    const { answers, until } = await open(tasks);
    await until(() => answers.length === 1 && begun.length === 2);
    await machines.killServer(disk);
    await machines.startServer(SMALL_MESSAGES);
    noteRestart();
    await until(() => answers.length === tasks.length);
    expect(answers.map(({ content }) => String(content)).sort()).toEqual(tasks);
  });

  it('runs no task of a killed search, and removes them after a minute', async () => {
    const ofSearches = async () => (await machines.subjects()).filter((subject) => subject.includes('search-'));
    const before = await ofSearches();
    machines.simulate(machines.checkout('asking', GREETER), '--seeds 1000');
    await eventually(async () => (await ofSearches()).some((subject) => subject.endsWith('.seed-4'))).toBe(true);
    await machines.killCommands();
    expect((await ofSearches()).filter((subject) => subject.startsWith('lightcone.runs.'))).toHaveLength(4);
    let clockMs = 0;
    const log = work(echo, undefined, () => (clockMs += 3000));
    await eventually(() => log).toEqual(['program.mjs: removed the tasks of a search whose machine is gone']);
    expect([await ofSearches(), await machines.withQueue(({ manager }) => manager.consumers.list(RUNS).next())]).toEqual([before, []]);
  });
});
