import { runInNewContext } from 'node:vm';
import { expect, it } from 'vitest';
import type { PauseTimes } from '../messages.ts';
import { holdTimeouts } from './timeouts.ts';

it('a timeout from before a pause gets its whole time again after it, and short or later timers fire', () => {
  let [nowMs, pause] = [0, null as PauseTimes | null];
  const due: (() => void)[] = [];
  const setTimeout = (callback: () => void, _ms: number) => {
    due.push(callback);
    return { refresh: () => due.push(callback) };
  };
  const modules = { fs: { readFileSync: () => JSON.stringify(pause) }, timers: { setTimeout } };
  const realm = { setTimeout, performance: { now: () => nowMs }, process: { hrtime: { bigint: () => BigInt(nowMs * 1e6) } } };
  const stopClock = runInNewContext(`(${holdTimeouts})`, realm)((name: 'fs') => modules[name], '');
  const fired: string[] = [];
  const set = (name: string, ms: number) => realm.setTimeout(() => fired.push(name), ms);
  const fireAt = (ms: number): readonly string[] => {
    nowMs = ms;
    for (const callback of due.splice(0)) callback();
    return fired.splice(0);
  };
  set('test', 5000);
  set('short', 10);
  [nowMs, pause] = [2, { startMs: 1, endMs: null }];
  const startClock = stopClock();
  set('application', 500);
  expect(fireAt(9000)).toEqual(['short', 'application']);
  pause = { startMs: 1, endMs: 9000 };
  startClock();
  expect([realm.performance.now(), fireAt(10_000), fireAt(15_000)]).toEqual([2, [], ['test']]);
});
