import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { type Failure, replayOf, simulate } from '../../../simulator/index.ts';
import type { CheckContext, OperationContext } from '../../definition/index.ts';
import { inTurn } from '../run/simulation.ts';
import { createFolder, folder, store } from '../testing.ts';
import { type SearchedProgram, searchedProgram } from './searched-program.ts';
import { shrinkInTime, shrinkLimitMs } from './shrinking.ts';

afterAll(createFolder());

describe('shrinking in limited time', () => {
  let program: SearchedProgram;
  let failure: Failure;
  /** The clock: each run takes a second. */
  let nowMs = 0;

  beforeAll(async () => {
    writeFileSync(new URL('store.mjs', folder), store());
    const definition = {
      services: { api: { entry: 'store.mjs' } },
      settleMs: 0,
      state() {
        nowMs += 1000;
      },
      operations: { get: ({ url }: OperationContext) => fetch(url) },
      check: ({ history }: CheckContext) => assert.ok(history.every(({ round }) => round !== 3)),
    };
    program = searchedProgram(definition, 'test', folder);
    failure = await inTurn(() => {
      const drawn = program.plan?.(1, 1, []) ?? assert.fail();
      const first = drawn.workload.planned?.[0] ?? assert.fail();
      // Eight rounds of two operations, and a fault that does no harm.
      const planned = Array.from({ length: 16 }, (_, i) => ({ ...first, atUs: 1e6 + i * 1e5, client: 1 + (i % 2), key: 1 + (i >> 1) }));
      const faults = [{ fault: 'pause', node: 'api-1', atMs: 900, forMs: 10 }] as const;
      const plan = { ...drawn, faults, durationMs: 3000, workload: { ...drawn.workload, planned } };
      const result = simulate(program.subject, plan);
      return { seed: 1, plan, result, replay: replayOf('test', plan, result) };
    });
  });

  it('is down to the failing round without faults after six runs, and says that it stopped', async () => {
    const { small, cutShort, seconds } = await shrinkInTime(program, failure, { limitMs: 7000, nowMs: () => nowMs });
    const { plan, hash } = small.replay;
    expect(small.before).toMatchObject({ operations: 16, faults: 1 });
    expect([new Set(plan.workload.planned?.map(({ key }) => key)), plan.faults, seconds]).toEqual([new Set([3]), [], 7]);
    expect(cutShort).toBe('Shrinking stopped at its limit of 7 s; LIGHTCONE_SHRINK_SECONDS sets another.');
    expect((await inTurn(() => simulate(program.subject, plan))).hash).toBe(hash);
  });

  it('ends at Ctrl-C in the middle of a run, and keeps the last failing one', async () => {
    const startMs = nowMs;
    const signal = {
      get aborted() {
        return nowMs >= startMs + 2000;
      },
    };
    const { small, cutShort } = await shrinkInTime(program, failure, { limitMs: 60_000, nowMs: () => nowMs, signal });
    expect([cutShort, small.attempts, small.replay.hash]).toEqual(['Shrinking was interrupted.', 2, failure.result.hash]);
  });

  it('refuses a limit that is no number', () => {
    const before = process.env.LIGHTCONE_SHRINK_SECONDS;
    onTestFinished(() => void Object.assign(process.env, { LIGHTCONE_SHRINK_SECONDS: before ?? '' }));
    process.env.LIGHTCONE_SHRINK_SECONDS = '2m';
    expect(shrinkLimitMs).toThrow('LIGHTCONE_SHRINK_SECONDS must be a number of seconds, such as 120, not "2m"');
  });
});
