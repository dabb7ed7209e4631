/** The user's operations and `check` within one run. They are code of simulated client processes, which reach every node. */
import { InvariantViolation, LightconeError, Random, type Reply } from '../../core/index.ts';
import { Invariants, type PlannedOperation } from '../../simulation/index.ts';
import { type Life, perLife, stopRun } from '../life.ts';
import { codeOf, withRequests } from '../operation.ts';
import { createQueries } from '../queries.ts';
import type { RunOfProgram } from '../run-of-program.ts';
import { parseBody } from '../stubbed-host.ts';
import type { CheckedOperations, OperationResult } from './definition.ts';

type Ending = Pick<OperationResult, 'value' | 'error'>;

const POLL_MS = 20;
/** The pauses before a check that failed runs again: work in the background may take that long to recover from a fault. */
const RECHECKS_MS = [5000, 25_000, 95_000];
const CHECK_LIMIT_MS = 120_000;

const sleep = (life: Life, ms: number): Promise<void> => new Promise((resolve) => life.schedule(ms * 1000, resolve));
const isAssertion = (error: unknown): boolean => error instanceof Error && (/Assertion/.test(error.name) || 'matcherResult' in error);
/** A misspelt variable, or an SQL error of class 42 (syntax, unknown table), says nothing about the service. */
const isMistake = (error: unknown): boolean =>
  error instanceof ReferenceError || (error instanceof Error && 'severity' in error && /^42/.test(String(Reflect.get(error, 'code'))));

/** The error's text, and the place in the user's code that threw it. */
function describeError(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  const [above = ''] = (error.stack ?? '').split(/^ +at .*programs[\\/](?:operations[\\/]clients|node-internals|life)\.[jt]s/m, 1);
  const frames = above.split('\n').filter((line) => /^ +at /.test(line) && !/node_modules|node:|programs[\\/]queries\./.test(line));
  const [, file, line] = /([^/\\(]+\.[cm]?[jt]sx?)(?:\?[^:]*)?:(\d+):\d+\)?$/m.exec(frames.join('\n')) ?? [];
  const text = isAssertion(error) || error.name === 'Error' ? error.message : String(error);
  return `${text.trim()}${file === undefined ? '' : ` (${file}:${line})`}`;
}

export class Clients extends Invariants {
  readonly #program: CheckedOperations;
  readonly #run: RunOfProgram;
  readonly #reach: (name: string) => void;
  readonly #queriesOf = perLife(() => createQueries(this.#program.databases));
  /** Null while the operation runs. */
  readonly #history: (OperationResult | null)[] = [];
  #violation: InvariantViolation | null = null;
  #hasChecked = false;

  /** `reach` is told the name of each operation that is acknowledged. */
  constructor(program: CheckedOperations, run: RunOfProgram, reach: (name: string) => void) {
    super();
    this.#program = program;
    this.#run = run;
    this.#reach = reach;
  }

  /** An error that the code of an operation or of `check` did not catch. Requests that nobody awaits may fail under faults. */
  uncaught(error: unknown): void {
    if (isAssertion(error)) this.#violation ??= new InvariantViolation('assertion', describeError(error));
  }

  async perform(life: Life, seed: number, planned: PlannedOperation): Promise<Pick<Reply, 'outcome' | 'code'>> {
    const { key: round, value: id } = planned;
    const name = (planned.op as { readonly f: string }).f;
    const operation = this.#program.operations[name];
    if (operation === undefined) throw new LightconeError('LC_USAGE', `the run has the operation ${name}, which \`operations\` lacks`);
    const row = this.#history.push(null) - 1;
    await this.#started(life);
    const random = new Random(seed, 'operation', id);
    const context = { ...this.#surroundings(life), url: random.pick(this.#run.frontUrls), round, id, random };
    const [startMs, seen, abort] = [life.nowUs / 1000, [] as number[], new AbortController()];
    const { value, error } = await new Promise<Ending>((resolve) => {
      const timeout = life.schedule(this.#program.timeoutMs * 1000, () => {
        resolve({ value: undefined, error: 'LC_TIMEOUT' });
        abort.abort();
      });
      void this.#attempt(name, seen, () => withRequests({ seen, signal: abort.signal }, () => operation(context))).then((ending) => {
        timeout.run = null;
        resolve(ending);
      });
    });
    this.#history[row] = {
      name,
      round,
      id,
      ok: error === null,
      status: seen.at(-1) ?? null,
      value,
      error,
      startMs,
      endMs: life.nowUs / 1000,
    };
    if (error !== null) return { outcome: 'info', code: error };
    this.#reach(name);
    return { outcome: 'ok' };
  }

  async #attempt(name: string, seen: readonly number[], work: () => unknown): Promise<Ending> {
    // A redirect that the operation asked to see is a success.
    const refusal = (): string | null => ((seen.at(-1) ?? 0) >= 400 ? `HTTP_${seen.at(-1)}` : null);
    try {
      const result = (await work()) as Partial<Response> | null | undefined;
      if (typeof result?.text !== 'function' || result.status === undefined) return { value: result, error: refusal() };
      const value = result.bodyUsed ? undefined : parseBody(await result.text());
      return { value, error: result.status >= 400 ? `HTTP_${result.status}` : null };
    } catch (error) {
      if (isMistake(error)) stopRun(new LightconeError('LC_USAGE', `the operation ${name} has a mistake: ${describeError(error)}`));
      this.uncaught(error);
      return { value: undefined, error: refusal() ?? codeOf(error) };
    }
  }

  async #started(life: Life): Promise<void> {
    while (this.#run.starting() !== null) await sleep(life, POLL_MS);
  }

  #surroundings(life: Life) {
    const { frontUrls, urls, state } = this.#run;
    return { ...this.#queriesOf(life), url: frontUrls[0] as string, urls, state };
  }

  /** The simulated time that `check` may need after the heal. */
  limitMs(drawnSettleMs: number): number {
    const { timeoutMs, settleMs = drawnSettleMs } = this.#program;
    return RECHECKS_MS.reduce((sum, ms) => sum + ms, timeoutMs + settleMs + CHECK_LIMIT_MS);
  }

  async check(life: Life, drawnSettleMs: number): Promise<void> {
    const { settleMs, check } = this.#program;
    await this.#started(life);
    while (this.#history.includes(null)) await sleep(life, 10 * POLL_MS);
    const history = this.#history as readonly OperationResult[];
    let failure: InvariantViolation | null = null;
    for (const pauseMs of settleMs === undefined ? [drawnSettleMs, ...RECHECKS_MS] : [settleMs]) {
      if (this.#violation !== null) break;
      await sleep(life, pauseMs);
      try {
        const result = await check({ ...this.#surroundings(life), history: [...history], hosts: this.#run.hostRequests });
        failure = result === false ? new InvariantViolation('check', 'it returned false') : null;
      } catch (error) {
        if (isMistake(error)) throw new LightconeError('LC_USAGE', `\`check\` has a mistake: ${describeError(error)}`);
        failure = new InvariantViolation('check', describeError(error));
      }
      if (failure === null) break;
    }
    this.#violation ??= failure;
    this.#hasChecked = true;
  }

  override finished(): void {
    if (this.#violation !== null) throw this.#violation;
  }

  override uncheckedBecause(): string | null {
    if (this.#hasChecked) return null;
    const starting = this.#run.starting();
    return starting === null ? '`check` did not run to its end' : `\`check\` never ran, because ${starting}`;
  }
}
