/**
 * Polling that always ends. Only a new minimum of the remaining work restarts the timeout. That is a whole number with a lower bound,
 * so it falls finitely often: a server that retries for ever, or a text that keeps changing, extends nothing.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { LightconeError } from '../../base/core/index.ts';
import { type Check, type Pending, ServerError } from './step.ts';

const POLL_MS = 100;
/** A single check gets at least this long, so that a short timeout does not cut off a slow answer. */
const MIN_CHECK_MS = 30_000;

export interface PollOptions {
  readonly timeoutMs: number;
  /** May throw, which ends the wait. */
  report(text: string): void;
  /** When a check last reported local work, such as verifying a copy. */
  lastActivityMs(): number;
}

const timeout = (what: string, reason: string): LightconeError =>
  new LightconeError('LC_TIMEOUT', `gave up waiting until ${what} (${reason}): correct that, and run the same command again`);

/** A server can freeze in the middle of a query, and then the check never returns. */
async function runCheck(what: string, check: Check, { timeoutMs, lastActivityMs }: PollOptions): Promise<true | Pending> {
  const startMs = performance.now();
  let timer: NodeJS.Timeout | undefined;
  const hung = new Promise<never>((_, reject) => {
    timer = setInterval(() => {
      const silentMs = performance.now() - Math.max(startMs, lastActivityMs());
      if (silentMs > Math.max(timeoutMs, MIN_CHECK_MS)) reject(timeout(what, 'a server does not answer'));
    }, POLL_MS);
  });
  try {
    return await Promise.race([check(), hung]);
  } catch (error) {
    if (error instanceof ServerError) return error.message;
    throw error;
  } finally {
    clearInterval(timer);
  }
}

/** Returns when `check` returns true. Throws LC_TIMEOUT. */
export async function poll(what: string, check: Check, options: PollOptions): Promise<void> {
  let minimum = Number.POSITIVE_INFINITY;
  let sinceMs: number | undefined;
  for (let pauseMs = 5; ; pauseMs = Math.min(POLL_MS, 2 * pauseMs)) {
    const result = await runCheck(what, check, options);
    if (result === true) return;
    const text = typeof result === 'string' ? result : result.text;
    const remaining = typeof result === 'string' ? minimum : Math.max(0, Math.ceil(result.remaining));
    sinceMs ??= performance.now();
    if (remaining < minimum) {
      minimum = remaining;
      sinceMs = performance.now();
    }
    options.report(`waiting until ${what}: ${text}`);
    if (performance.now() - sinceMs > options.timeoutMs) throw timeout(what, text);
    await sleep(pauseMs);
  }
}
