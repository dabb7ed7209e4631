/** The three tests of framework A as methods. */
import { checkFields, type OptionFields } from '../../base/core/index.ts';
import { networkPartitionByzantine, networkPartitionConvergence, networkPartitionSplitBrain } from '../../clusters/suites/index.ts';
import { groupsNamed, nodesNamed, numberFrom, type PartitionGroups, STRICT, wholeNumberFrom } from './arguments.ts';
import type { Target } from './open-target.ts';
import { type Outcome, TestRunner, type ValidatorOptions } from './test-runner.ts';

export interface ByzantineToleranceResult extends Outcome {
  readonly consensusAchieved: boolean | null;
  readonly byzantineNodes: readonly string[];
  readonly requiredNodes: number;
  readonly actualNodes: number;
  /** On a running cluster: the attempts in which every liar demonstrably lied. */
  readonly attemptsWithLies?: number;
}

export interface SplitBrainResult extends Outcome {
  /** The most leaders in one epoch, or sides that acknowledged writes to one key. */
  readonly leadersElected: number | null;
  readonly splitBrainPrevented: boolean | null;
  readonly partitionGroups: readonly (readonly string[])[];
}

export interface ConvergenceResult extends Outcome {
  readonly convergenceAchieved: boolean | null;
  /** From the heal until every node had returned every acknowledged update. */
  readonly convergenceTimeSeconds: number | null;
  /** In seconds. */
  readonly totalTestTime: number;
  readonly updateRate: number;
}

export interface PartitionOptions {
  /** The default cuts the leader off, in the largest possible minority. */
  readonly partitionGroups?: PartitionGroups;
  /** The default is 30. */
  readonly durationSeconds?: number;
  /** The share of messages lost inside the groups. The default is 0.1. */
  readonly messageLossRate?: number;
}

const PARTITION_FIELDS: OptionFields<PartitionOptions> = {
  partitionGroups: { otherNames: ['groups'] },
  durationSeconds: 'refuse',
  messageLossRate: 'refuse',
};

const CONVERGENCE_FIELDS: OptionFields<Parameters<ConsensusTestFramework['testEventualConsistencyConvergence']>[0]> = {
  updateRate: 'refuse',
  partitionDurationSeconds: 'refuse',
};

/**
 * Tests a cluster during one long network partition: with lying nodes, for split brain, and for convergence after the heal. It takes
 * the same targets as `DistributedKnowledgeValidator`, and a subclass may implement the same `ClusterMethods`, such as
 * `applyPartition` and `electLeader`. Each test resolves with a `verdict`: PASS, FAIL, UNKNOWN or SKIP.
 *
 * @example
 * ```ts
 * import { ConsensusTestFramework } from 'lightcone';
 *
 * const framework = new ConsensusTestFramework('raft');
 * const { verdict, reason } = await framework.testSplitBrainPrevention({ partitionGroups: [2, 3], durationSeconds: 10 });
 * if (verdict !== 'PASS') throw new Error(reason);
 * ```
 */
export class ConsensusTestFramework {
  readonly #runner: TestRunner;

  constructor(target: Target, options: ValidatorOptions = {}) {
    this.#runner = new TestRunner(this, 'framework', target, options);
  }

  /** Makes the named nodes, or that many of the last nodes, lie while a partition starts and heals. The others must agree. */
  async testByzantineTolerance(nodes: readonly string[] | number = 1): Promise<ByzantineToleranceResult> {
    if (typeof nodes === 'number') wholeNumberFrom('nodes', nodes, 1, 15);
    return this.#runner.run(
      async (target, seed) =>
        networkPartitionByzantine(target, typeof nodes === 'number' ? nodes : nodesNamed('nodes', nodes, target), seed),
      'pbft',
    );
  }

  /** Cuts the groups off from each other. At most one may have a working leader, and a majority must have one. */
  async testSplitBrainPrevention(partition: PartitionOptions = {}): Promise<SplitBrainResult> {
    checkFields('testSplitBrainPrevention', partition, PARTITION_FIELDS, STRICT);
    const durationSeconds = numberFrom('durationSeconds', partition.durationSeconds ?? 30, 1, 3600);
    const messageLossRate = numberFrom('messageLossRate', partition.messageLossRate ?? 0.1, 0, 1);
    return this.#runner.run(async (target, seed) => {
      const { partitionGroups: groups } = partition;
      const given =
        groups === undefined || target.nodes.length < 2 ? {} : { partitionGroups: groupsNamed('partitionGroups', groups, target) };
      return networkPartitionSplitBrain(target, seed, { ...given, durationSeconds, messageLossRate });
    });
  }

  /** Writes during a partition (by default 10 updates a second for 15 s). Every node must return them within 60 s of the heal. */
  async testEventualConsistencyConvergence(
    options: { readonly updateRate?: number; readonly partitionDurationSeconds?: number } = {},
  ): Promise<ConvergenceResult> {
    checkFields('testEventualConsistencyConvergence', options, CONVERGENCE_FIELDS, STRICT);
    const updateRate = numberFrom('updateRate', options.updateRate ?? 10, 0.1, 1000);
    const seconds = numberFrom('partitionDurationSeconds', options.partitionDurationSeconds ?? 15, 1, 3600);
    return this.#runner.run((target, seed) => networkPartitionConvergence(target, seed, updateRate, seconds));
  }
}
