/** The clients of a stress test: rounds of simultaneous operations as fast as they go, and then the program's `check`. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Random } from '../../../src/base/core/index.ts';
import type { CheckContext, OperationContext, OperationResult } from '../../../src/services/definition/index.ts';
import { parseBody } from '../../../src/services/simulated-runner/testing.ts';
import type { Deployment } from './deployment.ts';
import type { Queries } from './machine.ts';
import type { Program } from './program.ts';

/** The rounds that run at the same time. */
const LANES = 4;
const MOST_IN_ROUND = 8;
/** As in the simulator. */
const OPERATION_MS = 10_000;
const SETTLE_MS = 500;
/** Without faults, nothing has to wait for TCP or for a lock to expire. */
const EVENTUALLY_MS = 120_000;
const RETRY_MS = 250;

async function eventually<T>(condition: () => T): Promise<Awaited<T>> {
  for (const endMs = performance.now() + EVENTUALLY_MS; ; await sleep(RETRY_MS)) {
    try {
      const result = await condition();
      if (result !== undefined && !result) throw new Error(`it returned ${result}`);
      return result;
    } catch (error) {
      if (performance.now() > endMs) throw error;
    }
  }
}

async function attempt(operation: () => unknown): Promise<Pick<OperationResult, 'status' | 'value' | 'error'>> {
  try {
    const result = await operation();
    if (!(result instanceof Response)) return { status: null, value: result, error: null };
    const { status } = result;
    return { status, value: parseBody(await result.text()), error: status >= 400 ? `HTTP_${status}` : null };
  } catch (error) {
    return { status: null, value: undefined, error: String(error) };
  }
}

export class Load {
  readonly history: OperationResult[] = [];
  readonly #program: Program;
  readonly #deployment: Deployment;
  readonly #random: Random;
  readonly #frontUrls: readonly string[];
  readonly #surroundings: Omit<OperationContext<unknown>, 'round' | 'id' | 'random'>;
  #rounds = 0;
  #operations = 0;

  constructor(program: Program, deployment: Deployment, { sql, redis }: Queries, random: Random) {
    const { urls, state } = deployment;
    this.#program = program;
    this.#deployment = deployment;
    this.#random = random;
    this.#frontUrls = Object.values(urls)[0] ?? [];
    this.#surroundings = { sql, redis, urls, state, url: this.#frontUrls[0] as string };
  }

  /** Begins rounds until `isOver`. */
  async run(isOver: () => boolean): Promise<void> {
    const lane = async (): Promise<void> => {
      do {
        const round = ++this.#rounds;
        await Promise.all(Array.from({ length: this.#random.between(2, MOST_IN_ROUND) }, () => this.#perform(round)));
      } while (!isOver() && this.#deployment.crash === null);
    };
    await Promise.all(Array.from({ length: LANES }, lane));
  }

  async #perform(round: number): Promise<void> {
    const random = this.#random;
    const [name, operation] = random.pick(Object.entries(this.#program.operations));
    const [id, startMs] = [++this.#operations, performance.now()];
    const context = { ...this.#surroundings, url: random.pick(this.#frontUrls), round, id, random };
    const timeout = sleep(OPERATION_MS, { status: null, value: undefined, error: 'LC_TIMEOUT' }, { ref: false });
    const ending = await Promise.race([attempt(() => operation(context)), timeout]);
    this.history.push({ name, round, id, ok: ending.error === null, ...ending, startMs, endMs: performance.now() });
  }

  /** The message of the violation, or null. */
  async check(): Promise<string | null> {
    await sleep(SETTLE_MS);
    const history = this.history.toSorted((a, b) => a.id - b.id);
    const context: CheckContext<unknown> = { ...this.#surroundings, history, hosts: this.#deployment.hosts, eventually };
    try {
      return (await this.#program.check?.(context)) === false ? '`check` returned false' : null;
    } catch (error) {
      return error instanceof Error ? error.message : String(error);
    }
  }
}
