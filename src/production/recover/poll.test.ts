import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { poll } from './poll.ts';
import type { Pending } from './step.ts';

const options = { timeoutMs: 2500, report() {}, lastActivityMs: () => 0 };

beforeEach(() => void vi.useFakeTimers({ toFake: ['performance', 'setInterval', 'clearInterval'] }));
afterEach(() => void vi.useRealTimers());

/** Each check takes a second, and the eighth succeeds. */
function pollWith(resultAt: (attempt: number) => Pending) {
  let attempt = 0;
  const check = async () => {
    vi.advanceTimersByTime(1000);
    return ++attempt === 8 || resultAt(attempt);
  };
  return poll('the copy is done', check, options);
}

it('a changing text does not extend a wait', async () => {
  await expect(pollWith((attempt) => `attempt ${attempt}`)).rejects.toThrow('gave up waiting until the copy is done (attempt 4)');
});

it('work that starts over, or counts below zero, does not extend a wait', async () => {
  await expect(pollWith((attempt) => ({ text: 'retrying', remaining: 5 + (attempt % 2) }))).rejects.toThrow('(retrying)');
  await expect(pollWith((attempt) => ({ text: 'endless', remaining: -attempt }))).rejects.toThrow('(endless)');
});

it('a wait goes on while the remaining work falls', async () => {
  await expect(pollWith((attempt) => ({ text: 'copying', remaining: 100 - attempt }))).resolves.toBeUndefined();
});

it('a wait ends although its check never returns', async () => {
  const waiting = poll('the copy is done', () => new Promise(() => {}), options);
  vi.advanceTimersByTime(31_000);
  await expect(waiting).rejects.toThrow('a server does not answer');
});
