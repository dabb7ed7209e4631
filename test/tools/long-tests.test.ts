import { describe, expect, it } from 'vitest';
import { parseOldest, runOldest } from '../../tools/long-tests/oldest.ts';
import type { LatestRun, Result, Table } from '../../tools/long-tests/table.ts';

const MINUTE_MS = 60_000;
const dayOf = (day: number): string => `2030-01-${String(day).padStart(2, '0')} 00:00`;

function ran(result: Result, day: number, seconds: number | null, passDay = result === 'passed' ? day : null): LatestRun {
  return { result, commit: 'abcd1234', date: dayOf(day), seconds, lastPass: passDay === null ? null : dayOf(passDay) };
}

/** Runs for 20 minutes on a fake clock. Each test repeats its result and duration; a new one passes in a minute. */
async function runOnDay(day: number, table: Table, filters: readonly string[] = []) {
  let nowMs = 0;
  const started: string[] = [];
  const cancelAtMs = new Set<number>();
  const tooLong = await runOldest(
    table,
    { budgetMs: 20 * MINUTE_MS, filters },
    {
      nowMs: () => nowMs,
      async run(path, cancelAfterMs) {
        const { result, seconds, lastPass } = table.get(path) ?? ran('passed', day, 60);
        started.push(path);
        cancelAtMs.add(nowMs + cancelAfterMs);
        nowMs += (seconds ?? 1500) * 1000;
        table.set(path, { ...ran(result, day, seconds), ...(result !== 'passed' && { lastPass }) });
      },
    },
  );
  return { started, tooLong, cancelAtMs };
}

const tableOf = (rows: { readonly [path: string]: LatestRun | null }): Table => new Map(Object.entries(rows));

describe('--oldest', () => {
  it('runs the tests that never passed first, and then the others by their last pass', async () => {
    const table = tableOf({
      recent: ran('passed', 5, 10),
      failing: ran('failed', 9, 10, 3),
      old: ran('passed', 1, 10),
      neverPassed: ran('failed', 9, 10),
      added: null,
    });
    expect((await runOnDay(10, table)).started).toEqual(['added', 'neverPassed', 'old', 'failing', 'recent']);
  });

  it('passes over a test that no longer fits, and starts with it the next time', async () => {
    const table = tableOf({ a: ran('passed', 1, 700), b: ran('passed', 2, 700), c: ran('passed', 3, 400), d: ran('passed', 4, 400) });
    expect((await runOnDay(10, table)).started).toEqual(['a', 'c']);
    expect((await runOnDay(11, table)).started).toEqual(['b', 'd']);
  });

  it('starts no test of unknown duration after its time, and cancels a test a quarter later', async () => {
    const table: Table = new Map(Array.from({ length: 30 }, (_, i) => [`test ${i}`, null]));
    const { started, cancelAtMs } = await runOnDay(10, table);
    expect([started.length, cancelAtMs]).toEqual([20, new Set([25 * MINUTE_MS])]);
  });

  it.each([
    ['a long test that always fails', { bad: ran('failed', 1, 1150) }],
    ['a test whose end is never seen', { bad: ran('interrupted', 1, null) }],
    ['many short tests that always fail', Object.fromEntries(Array.from({ length: 12 }, (_, i) => [`bad ${i}`, ran('failed', 1, 100)]))],
  ])('reaches every test in spite of %s', async (_, bad) => {
    const table = tableOf({ ...bad, short: ran('passed', 2, 200), long: ran('passed', 3, 1190) });
    const started = new Set<string>();
    for (const day of [10, 11, 12, 13]) for (const path of (await runOnDay(day, table)).started) started.add(path);
    expect(started).toEqual(new Set(table.keys()));
  });

  it('leaves out a test that is longer than the whole time, and names it', async () => {
    const table = tableOf({ endless: ran('interrupted', 1, 1500), short: ran('passed', 2, 10) });
    expect(await runOnDay(10, table)).toMatchObject({ started: ['short'], tooLong: ['endless'] });
  });

  it('runs only the paths that are given, and refuses to run nothing', async () => {
    const table = tableOf({ 'src/a': null, 'web/b': null, 'test/endless': ran('passed', 1, 5000) });
    expect((await runOnDay(10, table, ['web'])).started).toEqual(['web/b']);
    await expect(runOnDay(10, table, ['docs'])).rejects.toThrow('no long test has docs in its path');
    await expect(runOnDay(10, table, ['endless'])).rejects.toThrow('no long test fits into 1200 s: give --oldest more time');
  });

  it.each([
    [['raft', '-t', 'leader'], null],
    [['--oldest', '20m'], { budgetMs: 20 * MINUTE_MS, filters: [] }],
    [['web', '--oldest=90s'], { budgetMs: 90_000, filters: ['web'] }],
  ])('is read from %j', async (args, request) => {
    expect(await parseOldest('all', args)).toEqual(request);
  });

  it.each([
    ['all', ['--oldest', '20'], '--oldest takes a time such as 20s, 500ms or 5m, not "20"'],
    ['all', ['--oldest'], '--oldest takes a time such as 20s, 500ms or 5m, not ""'],
    ['all', ['--oldest', '20m', '-t', 'leader'], '--oldest runs whole files, and does not go together with -t'],
    ['ci', ['--oldest', '20m'], '--oldest is an option of `npm run test:all` only'],
  ])('is refused at the level %s with %j', async (level, args, message) => {
    await expect(parseOldest(level, args)).rejects.toMatchObject({ code: 'LC_USAGE', message });
  });
});
