/**
 * `simulateProgram`: a scenario by hand. It is ordinary asynchronous code that runs as one more process of the simulated
 * world, so that `fetch`, timers and the clock are simulated for it, too. Faults begin and end where it says so.
 */
import { pathToFileURL } from 'node:url';
import { LightconeError, type NodeId, Random } from '../core/index.ts';
import { callersOf } from '../runner/index.ts';
import type { FaultAction } from '../scenario/index.ts';
import { type Plan, type RunControls, type Subject, simulate } from '../simulation/index.ts';
import { type CheckedService, checkedService, programFaults, type ServiceDefinition } from './definition.ts';
import { Kernel } from './kernel.ts';
import type { Life } from './life.ts';
import { NodeOfProgram } from './node-of-program.ts';
import { againInWords, errorAt, type SeedsOfTest, seedsOfTest, warnNotTested } from './seeds-of-test.ts';
import { inTurn, prepared } from './simulation.ts';
import { drawProgramPlan, namesOf, serviceSubject, urlOf } from './subject.ts';

/** A relative `entry` is a path from the working directory. With several `seeds` (1) the scenario runs once for each. */
export interface SimulateProgramOptions extends ServiceDefinition, SeedsOfTest {
  /** The simulated time after which a scenario that has not ended is given up. The default is ten minutes. */
  readonly limitMs?: number;
}

/** What a scenario does to the nodes `n1`, `n2` ... and to the databases. */
export interface Simulation {
  /** Random numbers of the seed. */
  readonly random: Random;
  /** Where the node is reached, for `fetch`. */
  url(node: string): string;
  sleep(ms: number): Promise<void>;
  /** Separates the groups until `heal`. Nodes in no group form one more group. The scenario itself reaches every node. */
  partition(...groups: readonly (readonly string[])[]): void;
  heal(): void;
  /** Kills the process. Its memory is lost. */
  kill(node: string): void;
  /** Starts a killed node again. */
  start(node: string): void;
  pause(node: string): void;
  resume(node: string): void;
  /** Begins any other fault, such as `{ fault: 'loss', rate: 0.1 }`. Returns a function that ends it. */
  begin(fault: FaultAction): () => void;
}

const LIMIT_MS = 600_000;

type Ended<T> = { readonly value: T } | { readonly error: unknown };

/**
 * Runs a Node.js service in the simulator while your scenario sends requests and causes faults. Resolves with the scenario's result
 * for the last seed. An error of the scenario is rethrown, with the seed and the command that repeats it. Needs Node.js 24.
 *
 * @example
 * ```ts
 * import { simulateProgram } from 'lightcone';
 *
 * declare const entry: string; // the file that starts your service
 * await simulateProgram({ entry, nodes: 3, seeds: 50 }, async (sim) => {
 *   await fetch(`${sim.url('n1')}/kv/a`, { method: 'PUT', body: '1' });
 *   sim.partition(['n1'], ['n2', 'n3']);
 *   if ((await (await fetch(`${sim.url('n2')}/kv/a`)).json()) !== 1) throw new Error('the write is lost');
 * });
 * ```
 */
export async function simulateProgram<T>(
  { seed, seeds = 1, limitMs = LIMIT_MS, ...definition }: SimulateProgramOptions,
  scenario: (sim: Simulation) => Promise<T>,
): Promise<T> {
  const frames = callersOf(simulateProgram);
  const range = seedsOfTest({ seed, seeds }, 1);
  const base = pathToFileURL(`${process.cwd()}/`);
  const service = prepared(() => checkedService(definition, 'simulateProgram', base));
  const subject = serviceSubject(service);
  warnNotTested(subject);
  let value: T | undefined;
  for (let next = range.firstSeed; next < range.firstSeed + range.seeds; next++) {
    const ended = await new Scenario(service, next, limitMs, scenario).run();
    const again = againInWords(next, frames, subject);
    if (typeof ended === 'string') throw errorAt(frames, `${ended}\n\n${again}`);
    if ('error' in ended) throw withLine(ended.error, again);
    value = ended.value;
  }
  return value as T;
}

/** The same error: a test runner knows its own by their type. */
function withLine(error: unknown, line: string): unknown {
  if (!(error instanceof Error)) return error;
  const { message, stack } = error;
  try {
    error.message = `${message}\n\n${line}`;
    if (stack !== undefined) error.stack = stack.replace(message, () => error.message);
  } catch {
    // One that cannot be changed is thrown as it is.
  }
  return error;
}

class Scenario<T> implements Simulation {
  readonly random: Random;
  readonly #plan: Plan;
  readonly #subject: Subject;
  readonly #scenario: (sim: Simulation) => Promise<T>;
  readonly #names: ReadonlyMap<string, NodeId>;
  readonly #printed: { readonly method: string; readonly text: string }[] = [];
  /** How to end each fault that is on: the partitions, and what is done to each node. */
  readonly #partitions: (() => void)[] = [];
  readonly #onNodes = new Map<string, () => void>();
  #controls: RunControls | null = null;
  #life: Life | null = null;
  #ended: Ended<T> | null = null;

  constructor(service: CheckedService, seed: number, limitMs: number, scenario: (sim: Simulation) => Promise<T>) {
    this.random = new Random(seed, 'scenario');
    this.#scenario = scenario;
    this.#names = namesOf(service.nodes, service.databases);
    this.#subject = { ...serviceSubject(service), client: (id) => this.#process(id) };
    const plan = drawProgramPlan(this.#subject, seed, service.nodes, []);
    this.#plan = { ...plan, clients: 1, durationMs: limitMs, workload: { ...plan.workload, planned: [] } };
  }

  /** How the scenario ended, or in words why it did not. */
  async run(): Promise<Ended<T> | string> {
    try {
      const control = (controls: RunControls): void => {
        this.#controls = controls;
      };
      const { violation } = await inTurn(() => simulate(this.#subject, this.#plan, { control, linkFaultsAtOnce: true }));
      if (this.#ended !== null) return this.#ended;
      return violation?.message ?? `the scenario did not end within ${this.#plan.durationMs / 1000} s of simulated time`;
    } finally {
      for (const { method, text } of this.#printed) (Reflect.get(console, method) as (text: string) => void)(text);
    }
  }

  #process(id: NodeId): NodeOfProgram {
    const end = (how: Ended<T>): void => {
      this.#ended ??= how;
      this.#controls?.stop();
    };
    const start = (life: Life): void => {
      this.#life = life;
      this.#scenario(this).then(
        (value) => end({ value }),
        (error: unknown) => end({ error }),
      );
    };
    return new NodeOfProgram({
      id,
      name: 'the scenario',
      // Where and in which language a test runs must not matter.
      env: { ...(process.env as { [name: string]: string }), TZ: 'UTC', LC_ALL: 'en_US.UTF-8' },
      names: this.#names,
      kernel: new Kernel(),
      listener: { printed: (method, text) => this.#printed.push({ method, text }), failed: (error) => end({ error }) },
      start,
    });
  }

  #known(node: string): NodeId {
    const id = this.#names.get(node);
    if (id !== undefined) return id;
    throw new LightconeError('LC_USAGE', `there is no node ${JSON.stringify(node)}; there are ${[...this.#names.keys()].join(', ')}`, {
      node,
    });
  }

  url(node: string): string {
    this.#known(node);
    return urlOf(node);
  }

  sleep(ms: number): Promise<void> {
    return new Promise((resolve) => this.#life?.schedule(ms * 1000, resolve));
  }

  begin(fault: FaultAction): () => void {
    if (!programFaults.includes(fault.fault))
      throw new LightconeError('LC_USAGE', `${fault.fault} cannot be done to a program; there are: ${programFaults.join(', ')}`, { fault });
    return this.#controls?.begin(fault) ?? (() => undefined);
  }

  partition(...groups: readonly (readonly string[])[]): void {
    for (const node of groups.flat()) this.#known(node);
    this.#partitions.push(this.begin({ fault: 'partition', shape: 'groups', groups }));
  }

  heal(): void {
    for (const end of this.#partitions.splice(0)) end();
  }

  kill(node: string): void {
    this.#beginOn(node, 'kill');
  }

  start(node: string): void {
    this.#endOn(node, 'kill');
  }

  pause(node: string): void {
    this.#beginOn(node, 'pause');
  }

  resume(node: string): void {
    this.#endOn(node, 'pause');
  }

  /** Once: what is killed cannot be killed again. */
  #beginOn(node: string, fault: 'kill' | 'pause'): void {
    this.#known(node);
    const what = `${fault} ${node}`;
    if (!this.#onNodes.has(what)) this.#onNodes.set(what, this.begin({ fault, node }));
  }

  #endOn(node: string, fault: 'kill' | 'pause'): void {
    this.#known(node);
    const what = `${fault} ${node}`;
    this.#onNodes.get(what)?.();
    this.#onNodes.delete(what);
  }
}
