/** Stale instances, caches and replicas, reordered webhooks and concurrent starts: each bug and its cause is found, and each fix passes. */
import { resolve } from 'node:path';
import { describe, expect, it } from 'vitest';
import { check as checkFile } from '../../bench/command/simulate.ts';
import { whyNoFence } from '../../src/services/real-runner/index.ts';
import { BANNER, COUNTER, check, LOCAL_LOGIN, namesOf, ordersOn, PLANS, SEEDS, SETTINGS, TODOS, UPLOADS } from './stale-services.ts';

const quick = true;
const suite = describe.skipIf(whyNoFence() !== null);

suite('two instances compared with a single instance', { timeout: 400_000 }, () => {
  it('an answer that is only temporarily stale goes to review with its duration', async () => {
    const result = await check(SETTINGS, 'expiring', 'deploy', { quick });
    expect(namesOf(result)).toEqual([]);
    expect(result.review).toMatchObject([{ excuse: 'old-answer', harm: expect.stringContaining('for up to 65 s') }]);
  });

  it('a service that reads its settings for each request passes the whole search', async () => {
    const result = await check(SETTINGS, 'fixed', 'deploy');
    expect([result.findings, result.review]).toEqual([[], []]);
    expect(result.places?.map(({ kind }) => kind)).toEqual(expect.arrayContaining(['instance', 'restart']));
  });

  it('a restart shows a copy in memory that no write clears', async () => {
    const { findings } = await check(SETTINGS, 'never-cleared', 'deploy', { quick });
    expect(findings).toMatchObject([{ name: 'instance:listSettings', cause: { kind: 'state in memory' } }]);
    expect(findings[0]?.harm).toContain('and still 16 min later');
  });

  it('a count of the requests of one process goes to review', async () => {
    const { findings, review } = await check(COUNTER, 'fixed', 'deploy', { quick });
    expect([findings, review]).toMatchObject([[], [{ excuse: 'answer-origin' }]]);
  });

  it('`nodes: 1` turns the replays off', async () => {
    expect(namesOf(await check(SETTINGS, 'never-cleared', 'deploy', { quick, nodes: 1 }))).toEqual([]);
  });

  it('`only` finds the finding again, and says when it is gone', async () => {
    const only = 'instance:people';
    expect((await check(SETTINGS, 'bug', 'deploy', { only })).asked).toEqual({ name: only, isFound: true });
    expect((await check(SETTINGS, 'fixed', 'deploy', { only })).gone?.name).toBe(only);
  });

  it('an upload is missing on the disk of the other instance', async () => {
    const { findings } = await check(UPLOADS, 'bug', 'deploy', { quick });
    expect(findings).toMatchObject([
      { kind: 'instance', cause: { kind: 'file on one disk', explanation: expect.stringContaining('upload-1') } },
    ]);
    expect(namesOf(await check(UPLOADS, 'fixed', 'deploy', { quick }))).toEqual([]);
  });

  it('a login in memory gives one line about sticky sessions, and no finding', async () => {
    const result = await check(LOCAL_LOGIN, 'bug', 'deploy', { quick });
    expect(namesOf(result)).toEqual([]);
    expect(result.notTested.filter((line) => line.includes('sticky sessions'))).toHaveLength(1);
  });
});

suite('a recorded request that fills a cache', { timeout: 400_000 }, () => {
  const [early, late] = ['early-clear', 'late-fill'].map((race) => `race:banner+getBanner:banner:${race}`);

  it('races with the writer, and early-clear and late-fill are separate findings', async () => {
    expect(namesOf(await check(BANNER, 'early', 'database-restart', { quick }))).toEqual([early, late]);
    expect(namesOf(await check(BANNER, 'late', 'database-restart', { quick }))).toEqual([late]);
  });

  it('clearing the key after the commit fixes early-clear', async () => {
    expect((await check(BANNER, 'late', 'database-restart', { only: early })).gone?.name).toBe(early);
  });

  it('a versioned key passes the whole search', async () => {
    expect(namesOf(await check(BANNER, 'versioned', 'database-restart'))).toEqual([]);
  });

  it('an entry that no writer clears is found', async () => {
    const { findings } = await check(BANNER, 'never', 'database-restart', { quick });
    expect(findings).toMatchObject([{ kind: 'stale-cache', harm: expect.stringContaining('text = "Open" instead of "Closed"') }]);
  });
});

suite('recorded webhooks', { timeout: 400_000 }, () => {
  it('reversed events give a finding, and a note says which route was taken for a webhook', async () => {
    const { findings, notes } = await check(PLANS, 'bug', 'reorder');
    expect(findings).toMatchObject([{ name: 'event-order:billing:plans', cause: { kind: 'events out of order' } }]);
    expect(notes.join()).toContain('POST /billing was taken for a webhook because of its fields id and type');
  });

  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

  it('a duplicate delivery gives a finding', async () => {
    expect(namesOf(await check(PLANS, 'repeating', 'reorder'))).toEqual(['redelivery:billing:bonuses']);
  });

  it.each(['fixed', 'refusing'])('a handler in the mode %s gives no finding', async (mode) => {
    const result = await check(PLANS, mode, 'reorder');
    expect(namesOf(result)).toEqual([]);
    expect(result.places?.filter(({ kind }) => kind === 'order')).toMatchObject([{ state: 'tried' }]);
  });
});

suite('instances that start together', { timeout: 400_000 }, () => {
  it.each([
    ['bug', ['start:roles']],
    ['migrating', ['start:failure']],
    ['fixed', []],
  ])('a start in the mode %s gives %j', async (mode, names) => {
    const result = await check(SEEDS, mode, 'start-together');
    expect(namesOf(result)).toEqual(names);
    expect(result.places?.some(({ kind }) => kind === 'start')).toBe(true);
  });
});

suite.each(['postgres', 'mysql'] as const)('a recording with a lagging replica of %s', { timeout: 400_000 }, (store) => {
  it.each([
    ['read', ['replica:getOrder']],
    ['write', ['replica:receipts']],
    ['pinned', []],
    ['waiting', []],
  ])('the mode %s gives %j', async (mode, names) => {
    const result = await check(ordersOn(store), mode, 'replica-lag', { only: 'replica' });
    expect(namesOf(result)).toEqual(names);
    expect(result.asked?.isFound ?? names.length > 0).toBe(names.length > 0);
  });
});

suite('a change whose values show in no answer', { timeout: 400_000 }, () => {
  it.each([
    ['an action on the item', TODOS],
    ['a boolean', { ...TODOS, client: "await send('/todos', { done: true }); await send('/todos');" }],
  ])('is missed on a lagging replica: %s', async (_, service) => {
    expect((await check(service, 'bug', 'replica-lag', { only: 'replica' })).findings).toMatchObject([{ kind: 'replica' }]);
  });
});

suite('written operations with a lagging replica', { timeout: 400_000 }, () => {
  it.each([
    ['overselling/program', ['replica:items']],
    ['overselling/fixed', []],
    ['early-job/program', ['race:register:greetings']],
    ['early-job/fixed', []],
  ])('the example %s gives %j', async (example, names) => {
    const { findings } = await checkFile(resolve(import.meta.dirname, `../../examples/replicas/${example}.ts`));
    expect(findings.map(({ name }) => name)).toEqual(names);
  });
});
