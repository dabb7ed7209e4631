import assert from 'node:assert/strict';
import { afterAll, expect, it } from 'vitest';
import type { CheckContext, OperationContext } from '../../../definition/index.ts';
import { claimingJob, HOUR_MS, type JobState, jobProgram, searchJobs } from '../../testing/periodic-jobs.ts';
import { createFolder } from '../../testing.ts';
import { smallFailure } from '../shrinking.ts';

afterAll(createFolder());

const noCheck = (): void => undefined;
const mailsOnce = ({ state }: CheckContext<JobState>): void => assert.equal(new Set(state.mails).size, state.mails.length, 'mailed twice');
const MAILING = `async () => {
  const ids = await call('list').catch(() => []);
  if (ids.length > 0) await call('mail', ids).then(() => call('finish', ids)).catch(() => {});
}`;
const messageOf = async (...args: Parameters<typeof searchJobs>) => {
  const found = await searchJobs(...args);
  return found.verdict === 'violation' ? found.failure.result.violation?.message : found.verdict;
};

it.each([60_000, 24 * HOUR_MS])('a job of each %i ms that is killed halfway is found and shrunk, and its fix passes', async (ms) => {
  const program = jobProgram(claimingJob('claim', ms));
  const found = await searchJobs(program, 10);
  assert(found.verdict === 'violation');
  const { replay, after } = await smallFailure(program, found.failure);
  expect([replay.violation?.message, Number(after.operations) <= 2]).toEqual([expect.stringContaining('stays claimed'), true]);
  expect(await messageOf(jobProgram(claimingJob('reclaim', ms)), 25)).toBe('pass');
});

it('two instances run a job at once', async () => {
  const options = { faults: ['delay'], check: mailsOnce };
  const job = `setInterval(${MAILING}, ${HOUR_MS});`;
  expect(await messageOf(jobProgram(job, options, 2), 3)).toContain('mailed twice');
  expect(await messageOf(jobProgram(job, options, 1), 12)).toBe('pass');
});

it('a tick that stalls overlaps the next one, which a chain of timeouts prevents', async () => {
  const options = { faults: ['delay'], check: mailsOnce };
  const chain = `const tick = () => setTimeout(() => (${MAILING})().finally(tick), 45_000); tick();`;
  expect(await messageOf(jobProgram(`setInterval(${MAILING}, 45_000);`, options), 12)).toContain('mailed twice');
  expect(await messageOf(jobProgram(chain, options), 12)).toBe('pass');
});

it('an operation comes between the read and the write of a job', async () => {
  const job = `setInterval(async () => (await call('list')).length > 0 && call('purge'), ${HOUR_MS});`;
  const check = ({ state }: CheckContext<JobState>): void => assert.equal(state.purgedUnlisted, 0, 'purged unread');
  expect(await messageOf(jobProgram(job, { faults: ['delay'], check }), 3)).toContain('purged unread');
});

it('a job that crashes by itself is found without `check` and without faults', async () => {
  const program = jobProgram(`setInterval(() => { throw new Error('nightly'); }, ${HOUR_MS});`, { faults: [], check: undefined });
  expect(await messageOf(program, 2)).toContain('Error: nightly');
});

it('a poller ends the survey early, and the timer behind it is listed', async () => {
  const timers = `setInterval(() => call('list').catch(() => {}), 100); setInterval(() => call('purge'), 20 * ${HOUR_MS});`;
  const { result } = await searchJobs(jobProgram(timers, { faults: ['kill'], check: noCheck }), 1);
  expect(result.notTested).toContainEqual(expect.stringMatching(/due after 20 h: the budget of steps/));
});

it('a job that is not simulated is listed, and the rest is tested', async () => {
  const job = `const { generatePrimeSync } = await import('node:crypto'); setInterval(() => generatePrimeSync(8), ${HOUR_MS});`;
  const { verdict, result } = await searchJobs(jobProgram(job, { faults: ['kill'], check: noCheck }), 3);
  expect([verdict, result.notTested]).toEqual(['pass', expect.arrayContaining([expect.stringMatching(/^periodic work from 60 min on/)])]);
});

it('a login that expires before the tick does not spoil the verdict', async () => {
  const program = jobProgram(claimingJob('reclaim', HOUR_MS), {
    faults: ['kill'],
    prepare({ state }: OperationContext<JobState & { token: string }>) {
      const claims = Buffer.from(JSON.stringify({ exp: Date.now() / 1000 + 900 })).toString('base64url');
      state.token = `eyJhbGciOiJub25lIn0.${claims}.x`;
    },
    async check({ url }: CheckContext) {
      await fetch(url);
      assert.ok(performance.now() < 900_000, 'the token was refused');
    },
  });
  const { verdict, result } = await searchJobs(program, 3);
  expect([verdict, result.notTested]).toEqual(['pass', expect.arrayContaining([expect.stringContaining('may have expired')])]);
});

it('a request that only an error path sends is counted', async () => {
  const { faultCoverage } = await searchJobs(jobProgram('', { faults: ['reset'], check: noCheck }), 3);
  expect(faultCoverage?.requests).toBe(['connect', 'POST /add', 'POST /report'].length);
});
