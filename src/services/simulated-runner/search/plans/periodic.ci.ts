import assert from 'node:assert/strict';
import { afterAll, describe, expect, it } from 'vitest';
import { simulate } from '../../../../simulator/index.ts';
import type { CheckContext } from '../../../definition/index.ts';
import { inTurn } from '../../run/simulation.ts';
import { claimingJob, HOUR_MS, jobProgram, searchJobs } from '../../testing/periodic-jobs.ts';
import { createFolder } from '../../testing.ts';
import { drawSeedPlan } from '../seeds/seeds.ts';

afterAll(createFolder());

describe('an hourly job that claims its work', () => {
  it('is killed halfway, and its seed repeats', async () => {
    const program = jobProgram(claimingJob('claim', HOUR_MS), { faults: ['kill'] });
    const found = await searchJobs(program, 2);
    assert(found.verdict === 'violation');
    const { plan, result } = found.failure;
    expect([found.seed, result.violation?.message]).toEqual([2, expect.stringContaining('stays claimed')]);
    expect((await inTurn(() => simulate(program.subject, JSON.parse(JSON.stringify(plan))))).hash).toBe(result.hash);
  });

  it('passes if the next tick takes over, although `eventually` has a timeout of two minutes', async () => {
    const { verdict, faultCoverage } = await searchJobs(jobProgram(claimingJob('reclaim', HOUR_MS), { faults: ['kill'] }), 2);
    expect([verdict, faultCoverage?.requestsNotHit]).toEqual(['pass', expect.arrayContaining(['api to jobs.example: POST /finish'])]);
  });
});

it('a `check` that fails because a job has deleted old data is no violation, and no pass unless `settleMs` says when it holds', async () => {
  const check = ({ state }: CheckContext<{ items: unknown[] }>) => assert.ok(state.items.length > 0, 'no items');
  const search = (more: object) =>
    searchJobs(jobProgram(`setInterval(() => call('purge'), ${HOUR_MS});`, { faults: ['kill'], check, ...more }), 2);
  expect(await search({})).toMatchObject({ verdict: 'unknown', seed: 2, reason: expect.stringMatching(/no items.*`settleMs`/) });
  const { verdict, result } = await search({ settleMs: 1000 });
  expect([verdict, result.notTested]).toEqual(['pass', expect.arrayContaining([expect.stringContaining('even with one instance')])]);
});

it('timers that send nothing change no plan, and one beyond a day is listed with its line', async () => {
  const timers = `setInterval(() => undefined, 60_000);\nsetTimeout(() => call('purge'), 3 * 24 * ${HOUR_MS});`;
  const options = { faults: ['kill'], check: () => undefined };
  const [plain, program] = [jobProgram('', options), jobProgram(timers, options)];
  const { result, faultCoverage } = await searchJobs(program, 1);
  expect(result.notTested).toContainEqual(expect.stringMatching(/^a timer \(api, \S+\.mjs:2\) that is due after 3 days/));
  expect(faultCoverage?.workNotReached).toMatchObject([{ service: 'api', limit: 'day' }]);
  expect(await inTurn(() => drawSeedPlan(program, {}, 2))).toEqual(await inTurn(() => drawSeedPlan(plain, {}, 2)));
});
