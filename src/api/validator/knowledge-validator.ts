/** The four tests of framework B as methods. */
import { checkFields, type OptionFields } from '../../base/core/index.ts';
import {
  byzantineFaultTolerance,
  eventualConsistencyBounds,
  linearizabilityViolations,
  type ScenarioDetail,
  splitBrainPrevention,
} from '../../clusters/suites/index.ts';
import { groupsNamed, numberFrom, type PartitionGroups, refuse, STRICT, wholeNumberFrom } from './arguments.ts';
import type { Target } from './open-target.ts';
import { type Outcome, TestRunner, type ValidatorOptions } from './test-runner.ts';

export interface ConsistencyBoundsResult extends Outcome {
  readonly writesPerformed: number;
  readonly consistencySlaMs: number;
  /** From the last acknowledgement until every node had returned every value. Null if that did not happen. */
  readonly actualConvergenceMs: number | null;
  readonly slaViolated: boolean | null;
  /** Present if all values took too long to read back at once, so that the writes were timed in this many batches. */
  readonly batches?: number;
  readonly totalTestTimeMs: number;
}

export interface SplitBrainScenariosResult extends Outcome {
  readonly scenariosTested: number;
  readonly scenariosPassed: number;
  readonly successRate: number | null;
  readonly scenarioDetails: readonly ScenarioDetail[];
}

export interface ByzantineFaultResult extends Outcome {
  readonly byzantineNodes: number;
  readonly totalNodes: number;
  readonly requiredHonest: number;
  readonly consensusAttempts: number;
  readonly successfulConsensus: number;
  readonly successRate: number | null;
  readonly safetyThreshold: number;
  /** On a running cluster: the attempts in which every liar demonstrably lied. */
  readonly attemptsWithLies?: number;
}

export interface LinearizabilityResult extends Outcome {
  readonly concurrentOperations: number;
  readonly linearizabilityViolations: number | null;
  /** The first five. */
  readonly violationDetails: readonly string[];
  /** A minimal set of operations that contradict each other, one on each line. */
  readonly counterexample?: readonly string[] | null;
  readonly testDurationMs: number;
}

const BOUNDS_FIELDS: OptionFields<Parameters<DistributedKnowledgeValidator['testEventualConsistencyBounds']>[0]> = {
  writeOperations: 'refuse',
  consistencySlaMs: 'refuse',
};

/**
 * Tests convergence, split brain, Byzantine faults and linearizability. The target is a built-in name, a definition, a list of names
 * for simulated nodes, or your running cluster as `{ nodes, write, read, leader?, partition?, heal? }`. A subclass may instead
 * implement `ClusterMethods`, such as `performWrite` and `performRead`. Each test resolves with a `verdict`: PASS, FAIL, UNKNOWN or SKIP.
 *
 * @example
 * ```ts
 * import { DistributedKnowledgeValidator } from 'lightcone';
 *
 * const validator = new DistributedKnowledgeValidator('raft');
 * const { verdict, reason } = await validator.testEventualConsistencyBounds({ writeOperations: 100, consistencySlaMs: 500 });
 * if (verdict !== 'PASS') throw new Error(reason);
 * ```
 */
export class DistributedKnowledgeValidator {
  readonly #runner: TestRunner;

  constructor(target: Target, options: ValidatorOptions = {}) {
    this.#runner = new TestRunner(this, 'validator', target, options);
  }

  /** Writes distinct keys concurrently (default 100). Every node must return all of them within the SLA (default 500 ms). */
  async testEventualConsistencyBounds(
    options: { readonly writeOperations?: number; readonly consistencySlaMs?: number } = {},
  ): Promise<ConsistencyBoundsResult> {
    checkFields('testEventualConsistencyBounds', options, BOUNDS_FIELDS, STRICT);
    const writes = wholeNumberFrom('writeOperations', options.writeOperations ?? 100, 1, 100_000);
    const slaMs = numberFrom('consistencySlaMs', options.consistencySlaMs ?? 500, 0, 3_600_000);
    return this.#runner.run((target, seed) => eventualConsistencyBounds(target, seed, slaMs, writes));
  }

  /** Makes each partition in turn, by default 2-3, 1-4, 3-2, 1-1-3 and others. At most one side may accept writes. */
  async testSplitBrainPrevention(partitionScenarios?: readonly PartitionGroups[]): Promise<SplitBrainScenariosResult> {
    if (partitionScenarios !== undefined && (!Array.isArray(partitionScenarios) || partitionScenarios.length === 0))
      refuse('partitionScenarios', 'a list of partitions, such as [[2, 3], [1, 4]]', partitionScenarios);
    return this.#runner.run(async (target, seed) => {
      const asked = partitionScenarios?.map((groups, i) => groupsNamed(`partitionScenarios[${i}]`, groups, target));
      return splitBrainPrevention(target, seed, () => undefined, asked);
    });
  }

  /** Makes `count` random nodes lie in each of ten runs. The others must never disagree, and must make progress in eight. */
  async testByzantineFaultTolerance(count = 1): Promise<ByzantineFaultResult> {
    wholeNumberFrom('count', count, 1, 15);
    return this.#runner.run((target, seed) => byzantineFaultTolerance(target, count, seed), 'pbft');
  }

  /** Reads and writes ten keys concurrently, during faults if the target supports them, and checks the whole history. */
  async testLinearizabilityViolations(operations = 50): Promise<LinearizabilityResult> {
    wholeNumberFrom('operations', operations, 10, 100_000);
    const processes = operations < 200 ? 5 : 16;
    return this.#runner.run((target, seed) => linearizabilityViolations(target, seed, { operations, processes }));
  }
}
