  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

/** Stale instances, caches and replicas, reordered webhooks and concurrent starts: each bug and its cause is found, and each fix passes. */
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

import { resolve } from 'node:path';
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

import { describe, expect, it } from 'vitest';
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

import { check as checkFile } from '../../bench/command/simulate.ts';
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

import { whyNoFence } from '../../src/services/real-runner/index.ts';
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

import { BANNER, COUNTER, check, LOCAL_LOGIN, namesOf, ordersOn, PLANS, SEEDS, SETTINGS, TODOS, UPLOADS } from './stale-services.ts';
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });


  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

const quick = true;
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

const suite = describe.skipIf(whyNoFence() !== null);
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });


  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

suite('two instances compared with a single instance', { timeout: 400_000 }, () => {
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

  it('an answer that is only temporarily stale goes to review with its duration', async () => {
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

    const result = await check(SETTINGS, 'expiring', 'deploy', { quick });
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

    expect(namesOf(result)).toEqual([]);
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

    expect(result.review).toMatchObject([{ excuse: 'old-answer', harm: expect.stringContaining('for up to 65 s') }]);
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

  });
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });


  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

  it('a service that reads its settings for each request passes the whole search', async () => {
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

    const result = await check(SETTINGS, 'fixed', 'deploy');
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

    expect([result.findings, result.review]).toEqual([[], []]);
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

    expect(result.places?.map(({ kind }) => kind)).toEqual(expect.arrayContaining(['instance', 'restart']));
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

  });
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });


  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

  it('a restart shows a copy in memory that no write clears', async () => {
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

    const { findings } = await check(SETTINGS, 'never-cleared', 'deploy', { quick });
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

    expect(findings).toMatchObject([{ name: 'instance:listSettings', cause: { kind: 'state in memory' } }]);
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

    expect(findings[0]?.harm).toContain('and still 16 min later');
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

  });
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });


  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

  it('a count of the requests of one process goes to review', async () => {
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

    const { findings, review } = await check(COUNTER, 'fixed', 'deploy', { quick });
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

    expect([findings, review]).toMatchObject([[], [{ excuse: 'answer-origin' }]]);
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

  });
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });


  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

  it('`nodes: 1` turns the replays off', async () => {
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

    expect(namesOf(await check(SETTINGS, 'never-cleared', 'deploy', { quick, nodes: 1 }))).toEqual([]);
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

  });
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });


  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

  it('`only` finds the finding again, and says when it is gone', async () => {
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

    const only = 'instance:people';
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

    expect((await check(SETTINGS, 'bug', 'deploy', { only })).asked).toEqual({ name: only, isFound: true });
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

    expect((await check(SETTINGS, 'fixed', 'deploy', { only })).gone?.name).toBe(only);
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

  });
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });


  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

  it('an upload is missing on the disk of the other instance', async () => {
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

    const { findings } = await check(UPLOADS, 'bug', 'deploy', { quick });
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

    expect(findings).toMatchObject([
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

      { kind: 'instance', cause: { kind: 'file on one disk', explanation: expect.stringContaining('upload-1') } },
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

    ]);
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

    expect(namesOf(await check(UPLOADS, 'fixed', 'deploy', { quick }))).toEqual([]);
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

  });
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });


  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

  it('a login in memory gives one line about sticky sessions, and no finding', async () => {
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

    const result = await check(LOCAL_LOGIN, 'bug', 'deploy', { quick });
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

    expect(namesOf(result)).toEqual([]);
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

    expect(result.notTested.filter((line) => line.includes('sticky sessions'))).toHaveLength(1);
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

  });
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

});
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });


  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

suite('a recorded request that fills a cache', { timeout: 400_000 }, () => {
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

  const [early, late] = ['early-clear', 'late-fill'].map((race) => `race:banner+getBanner:banner:${race}`);
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });


  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

  it('races with the writer, and early-clear and late-fill are separate findings', async () => {
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

    expect(namesOf(await check(BANNER, 'early', 'database-restart', { quick }))).toEqual([early, late]);
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

    expect(namesOf(await check(BANNER, 'late', 'database-restart', { quick }))).toEqual([late]);
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

  });
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });


  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

  it('clearing the key after the commit fixes early-clear', async () => {
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

    expect((await check(BANNER, 'late', 'database-restart', { only: early })).gone?.name).toBe(early);
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

  });
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });


  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

  it('a versioned key passes the whole search', async () => {
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

    expect(namesOf(await check(BANNER, 'versioned', 'database-restart'))).toEqual([]);
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

  });
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });


  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

  it('an entry that no writer clears is found', async () => {
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

    const { findings } = await check(BANNER, 'never', 'database-restart', { quick });
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

    expect(findings).toMatchObject([{ kind: 'stale-cache', harm: expect.stringContaining('text = "Open" instead of "Closed"') }]);
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

  });
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

});
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });


  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

suite('recorded webhooks', { timeout: 400_000 }, () => {
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

  it('reversed events give a finding, and a note says which route was taken for a webhook', async () => {
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

    const { findings, notes } = await check(PLANS, 'bug', 'reorder');
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

    expect(findings).toMatchObject([{ name: 'event-order:billing:plans', cause: { kind: 'events out of order' } }]);
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

    expect(notes.join()).toContain('POST /billing was taken for a webhook because of its fields id and type');
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

  });
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });


  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

  it('a duplicate delivery gives a finding', async () => {
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

    expect(namesOf(await check(PLANS, 'repeating', 'reorder'))).toEqual(['redelivery:billing:bonuses']);
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

  });
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });


  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

  it.each(['fixed', 'refusing'])('a handler in the mode %s gives no finding', async (mode) => {
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

    const result = await check(PLANS, mode, 'reorder');
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

    expect(namesOf(result)).toEqual([]);
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

    expect(result.places?.filter(({ kind }) => kind === 'order')).toMatchObject([{ state: 'tried' }]);
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

  });
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

});
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });


  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

suite('instances that start together', { timeout: 400_000 }, () => {
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

  it.each([
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

    ['bug', ['start:roles']],
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

    ['migrating', ['start:failure']],
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

    ['fixed', []],
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

  ])('a start in the mode %s gives %j', async (mode, names) => {
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

    const result = await check(SEEDS, mode, 'start-together');
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

    expect(namesOf(result)).toEqual(names);
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

    expect(result.places?.some(({ kind }) => kind === 'start')).toBe(true);
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

  });
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

});
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });


  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

suite.each(['postgres', 'mysql'] as const)('a recording with a lagging replica of %s', { timeout: 400_000 }, (store) => {
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

  it.each([
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

    ['read', ['replica:getOrder']],
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

    ['write', ['replica:receipts']],
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

    ['pinned', []],
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

    ['waiting', []],
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

  ])('the mode %s gives %j', async (mode, names) => {
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

    const result = await check(ordersOn(store), mode, 'replica-lag', { only: 'replica' });
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

    expect(namesOf(result)).toEqual(names);
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

    expect(result.asked?.isFound ?? names.length > 0).toBe(names.length > 0);
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

  });
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

});
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });


  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

suite('a change whose values show in no answer', { timeout: 400_000 }, () => {
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

  it.each([
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

    ['an action on the item', TODOS],
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

    ['a boolean', { ...TODOS, client: "await send('/todos', { done: true }); await send('/todos');" }],
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

  ])('is missed on a lagging replica: %s', async (_, service) => {
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

    expect((await check(service, 'bug', 'replica-lag', { only: 'replica' })).findings).toMatchObject([{ kind: 'replica' }]);
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

  });
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

});
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });


  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

suite('written operations with a lagging replica', { timeout: 400_000 }, () => {
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

  it.each([
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

    ['overselling/program', ['replica:items']],
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

    ['overselling/fixed', []],
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

    ['early-job/program', ['race:register:greetings']],
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

    ['early-job/fixed', []],
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

  ])('the example %s gives %j', async (example, names) => {
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

    const { findings } = await checkFile(resolve(import.meta.dirname, `../../examples/replicas/${example}.ts`));
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

    expect(findings.map(({ name }) => name)).toEqual(names);
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

  });
  it('`only` finds the reverse order again, and says when the finding is gone', async () => {
    const only = 'event-order:billing:plans';
    expect((await check(PLANS, 'bug', 'reorder', { only })).asked?.isFound).toBe(true);
    expect((await check(PLANS, 'fixed', 'reorder', { only })).gone?.name).toBe(only);
  });

});
