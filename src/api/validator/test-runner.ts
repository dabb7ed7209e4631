/** Runs single tests for the two classes. Each test opens its target and closes it again, so the user has nothing to clean up. */
import { checkFields, type OptionFields } from '../../base/core/index.ts';
import type { OpenTarget, Property, TestResult, TestVerdict } from '../../clusters/suites/index.ts';
import { refuse, STRICT, wholeNumberFrom } from './arguments.ts';
import { withCleanExit } from './clean-exit.ts';
import { openTarget, registerInstance, type Target } from './open-target.ts';
import type { Vocabulary } from './subclass.ts';

export interface ValidatorOptions {
  /** The number of nodes of a built-in target or a definition. The default is 5, or the nearest number that it supports. */
  readonly nodes?: number;
  /** The default is 1. */
  readonly seed?: number;
  /** Stops a test. It heals the partition, stops its servers, and rejects with LC_INTERRUPTED. */
  readonly signal?: AbortSignal;
  /** The folder for `.lightcone/runs`, where real systems keep their logs. The default is the working directory. */
  readonly root?: string;
}

const VALIDATOR_FIELDS: OptionFields<ValidatorOptions> = { nodes: 'refuse', seed: 'refuse', signal: 'refuse', root: 'refuse' };

/** The fields of every result. */
export interface Outcome {
  readonly test: string;
  readonly seed: number;
  /** What was tested, such as `raft (simulated, 5 nodes)` or `the cluster (running, 3 nodes)`. */
  readonly target?: string;
  /** The properties that a FAIL found violated. */
  readonly violated?: readonly Property[];
  /** Why the verdict is not PASS. */
  readonly reason?: string;
  /** What the verdict says nothing about, such as a failover that did not happen. */
  readonly notTested?: readonly string[];
  readonly verdict: TestVerdict;
}

type Test = (target: OpenTarget, seed: number) => Promise<TestResult>;

/** The newest test of each target object. Two tests at once would heal each other's partitions. */
const newestTests = new WeakMap<object, Promise<unknown>>();

export class TestRunner {
  readonly #target: Target;
  readonly #options: ValidatorOptions;
  readonly #instance: object;
  /** Only the framework may leave nodes lying, because its own methods include none that restores them. */
  readonly #liars: { readonly unrestored?: Set<string> };

  /** `instance` is the object whose tests are run. Throws LC_USAGE. */
  constructor(instance: object, vocabulary: Vocabulary, target: Target, options: ValidatorOptions) {
    if (typeof target !== 'string' && (typeof target !== 'object' || target === null))
      refuse('target', "a name such as 'etcd', a list of names, a definition, or a cluster { nodes, write, read }", target);
    checkFields(instance.constructor.name || 'the validator', options, VALIDATOR_FIELDS, STRICT);
    if (options.nodes !== undefined) wholeNumberFrom('nodes', options.nodes, 1, 15);
    if (options.seed !== undefined) wholeNumberFrom('seed', options.seed, 0, 4_294_967_295);
    this.#target = target;
    this.#options = options;
    this.#instance = instance;
    this.#liars = vocabulary === 'framework' ? { unrestored: new Set() } : {};
    registerInstance(instance, target, vocabulary);
  }

  /** `protocol` is simulated if the target is a list of names. */
  run<R extends Outcome>(test: Test, protocol: 'raft' | 'pbft' = 'raft'): Promise<R> {
    const owner = typeof this.#target === 'string' ? this : this.#target;
    const start = (): Promise<R> => this.#runNow<R>(test, protocol);
    const result = (newestTests.get(owner) ?? Promise.resolve()).then(start, start);
    newestTests.set(owner, result);
    return result;
  }

  async #runNow<R extends Outcome>(test: Test, protocol: 'raft' | 'pbft'): Promise<R> {
    const { nodes, seed = 1, root = process.cwd(), signal: given } = this.#options;
    const stop = new AbortController();
    const signal = given === undefined ? stop.signal : AbortSignal.any([given, stop.signal]);
    const target = await openTarget(this.#instance, { nodes, seed, root, signal, protocol, source: 'the target', ...this.#liars });
    const work = (): Promise<TestResult> => test(target, seed).finally(() => target.close());
    const {
      test: name,
      fields,
      reason,
      violated,
      verdict,
      notTested: own = [],
    } = await (target.virtualTime ? work() : withCleanExit(stop, work));
    const notTested = [...(target.profile?.notTested ?? []), ...own];
    return {
      test: name,
      seed,
      target: target.name,
      ...fields,
      ...(notTested.length > 0 ? { notTested } : {}),
      ...(violated === undefined ? {} : { violated }),
      ...(reason === undefined ? {} : { reason }),
      verdict,
    } as unknown as R;
  }
}
