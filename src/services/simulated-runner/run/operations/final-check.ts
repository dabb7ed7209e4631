/**
 * Runs the user's `check` at the end of a run. Its first failure is final, because evidence may expire or be cleaned up before a
 * second attempt. Only what the user puts into `eventually` is retried.
 */

import { inspect } from 'node:util';
import { LightconeError, type OptionFields, throwIfError } from '../../../../base/core/index.ts';
import { type CheckContext, LONGEST_MS } from '../../../definition/index.ts';
import { checkFieldsInRun } from '../../runtime/process/check-fields.ts';
import { type Life, sleep, stopRun } from '../../runtime/process/life.ts';
import type { FailedAssertion } from '../violations.ts';
import { describeError, isLanguageError, isMistake, locateError } from './user-errors.ts';

/** For `check` itself, and by default for each `eventually`. */
export const CHECK_LIMIT_MS = 120_000;
const FIRST_RETRY_MS = 500;
/** Lets the queries and assertions end that `check` has started but not awaited. */
export const LINGER_MS = 500;

/** A function that only asserts returns undefined. */
const isNegative = (result: unknown): boolean => result !== undefined && !result;
const returned = (result: unknown): string => `it returned ${inspect(result)}`;
const TWO_CAUSES =
  '. That is a mistake in `check`, or the service left something missing that `check` reads, such as a row: assert that it is there';
const PASSED_LATER =
  '. It passed two minutes later: either the evidence was gone by then, or the condition needs time and belongs in `eventually`';
const stillFailed = (ms: number): string =>
  `. It still failed after ${ms / 1000} s in \`eventually\`; if the work may take longer, as when a job stays locked, raise its \`timeoutMs\``;

export type CheckOutcome =
  | { readonly kind: 'passed' | 'unfinished' | 'disturbed' }
  | ({ readonly kind: 'failed' } & FailedAssertion)
  | { readonly kind: 'undecided'; readonly text: string; readonly lacksLogin?: boolean };
type Check = (eventually: CheckContext['eventually']) => unknown;

type EventuallyOptions = Parameters<CheckContext['eventually']>[1];

const EVENTUALLY_FIELDS: OptionFields<EventuallyOptions> = {
  timeoutMs: { otherNames: ['ms', 'withinMs', 'limitMs', 'maxMs', 'deadlineMs', 'waitMs'] },
};

/** How much longer than its timeout an `eventually` may wait from now on, for periodic work. */
export type JobWait = () => number;

/** One call of `check`. */
class Attempt {
  /** How long `eventually` had retried when it gave up, by the error that it threw. */
  readonly gaveUp = new Map<unknown, number>();
  readonly #life: Life;
  readonly #jobWaitMs: JobWait;
  #deadlineMs: number;
  #waiting = 0;
  #fail: (error: unknown) => void = () => undefined;

  constructor(life: Life, jobWaitMs: JobWait = () => 0) {
    this.#life = life;
    this.#jobWaitMs = jobWaitMs;
    this.#deadlineMs = this.#nowMs + CHECK_LIMIT_MS;
  }

  get #nowMs(): number {
    return this.#life.nowUs / 1000;
  }

  /** Rejects with what `check` threw. False: it did not end in time. */
  run(check: Check): Promise<boolean> {
    return new Promise((resolve, reject) => {
      this.#fail = reject;
      this.#complete(check).then(() => resolve(true), reject);
      void this.#reachDeadline().then(() => resolve(false));
    });
  }

  uncaught(error: unknown): void {
    this.#fail(error);
  }

  async #complete(check: Check): Promise<void> {
    const result = await check((condition, options) => this.#eventually(condition, options));
    throwIfError(result);
    if (result === false) throw new Error(returned(result));
    // It may count what is right, or what is wrong.
    if (isNegative(result))
      throw stopRun(new LightconeError('LC_USAGE', `\`check\` has a mistake: ${returned(result)}; return true, false or nothing`));
    for (let isIdle = false; !isIdle; ) {
      isIdle = this.#waiting === 0;
      await sleep(this.#life, LINGER_MS);
    }
  }

  async #reachDeadline(): Promise<void> {
    while (this.#nowMs < this.#deadlineMs) await sleep(this.#life, Math.ceil(this.#deadlineMs - this.#nowMs));
  }

  async #eventually<T>(condition: () => T, options: EventuallyOptions): Promise<Awaited<T>> {
    checkFieldsInRun('eventually', options, EVENTUALLY_FIELDS);
    const { timeoutMs = CHECK_LIMIT_MS } = options ?? {};
    if (typeof condition !== 'function' || !(timeoutMs >= 0 && timeoutMs <= LONGEST_MS))
      throw stopRun(new LightconeError('LC_USAGE', `\`eventually\` takes a function, and a \`timeoutMs\` from 0 to ${LONGEST_MS}`));
    let endMs = this.#nowMs + timeoutMs;
    let extraMs: number | undefined;
    this.#deadlineMs = Math.max(this.#deadlineMs, endMs + CHECK_LIMIT_MS);
    this.#waiting++;
    try {
      for (let pauseMs = FIRST_RETRY_MS; ; pauseMs *= 2) {
        try {
          const result = throwIfError(await condition());
          if (isNegative(result)) throw new Error(returned(result));
          return result;
        } catch (error) {
          if (this.#nowMs >= endMs && extraMs === undefined) {
            extraMs = this.#jobWaitMs();
            endMs = this.#nowMs + extraMs;
            if (extraMs > 0) this.#deadlineMs = Math.max(this.#deadlineMs, endMs + CHECK_LIMIT_MS);
          }
          if (this.#nowMs >= endMs) this.gaveUp.set(error, timeoutMs + (extraMs ?? 0));
          if (this.#nowMs >= endMs || isMistake(error)) throw error;
        }
        await sleep(this.#life, Math.ceil(Math.min(pauseMs, endMs - this.#nowMs)));
      }
    } finally {
      this.#waiting--;
    }
  }
}

export class FinalCheck {
  #attempt: Attempt | null = null;

  /**
   * With `explains`, a `check` that failed runs once more, only for the message. A failure does not count if `isDisturbed` is then true.
   * Rejects with LC_USAGE if `check` has a mistake.
   */
  async run(
    life: Life,
    check: Check,
    explains: boolean,
    isDisturbed: (error: unknown) => boolean,
    jobWaitMs?: JobWait,
  ): Promise<CheckOutcome> {
    const first = new Attempt(life, jobWaitMs);
    this.#attempt = first;
    try {
      return { kind: (await first.run(check)) ? 'passed' : 'unfinished' };
    } catch (error) {
      if (isDisturbed(error)) return { kind: 'disturbed' };
      if (isLanguageError(error)) return { kind: 'undecided', text: describeError(error) + TWO_CAUSES };
      if (isMistake(error)) throw new LightconeError('LC_USAGE', `\`check\` has a mistake: ${describeError(error)}`);
      const passedLater = explains && first.gaveUp.size === 0 && (await this.#passesLater(life, check));
      const [failure, waitedMs] = [locateError(error), first.gaveUp.get(error)];
      const sequel = waitedMs !== undefined ? stillFailed(waitedMs) : passedLater ? PASSED_LATER : '';
      return { kind: 'failed', ...failure, waitedMs, passedLater, text: failure.text + sequel };
    }
  }

  /** An error that the code of `check` did not catch. */
  uncaught(error: unknown): void {
    this.#attempt?.uncaught(error);
  }

  async #passesLater(life: Life, check: Check): Promise<boolean> {
    await sleep(life, CHECK_LIMIT_MS);
    this.#attempt = new Attempt(life);
    return this.#attempt.run(check).catch(() => false);
  }
}
