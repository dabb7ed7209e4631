/** The validation suite: seven tests of four properties, for any target that runs scenarios. */
import { checkFields, type OptionFields } from '../../../base/core/index.ts';
import { eventualConsistencyBounds } from './bounds.ts';
import { byzantineFaultTolerance, networkPartitionByzantine } from './byzantine.ts';
import { type LinearizabilitySize, linearizabilityViolations } from './linearizability.ts';
import { networkPartitionConvergence, networkPartitionSplitBrain } from './network-partition.ts';
import type { TestResult, ValidationReport } from './result.ts';
import { splitBrainPrevention } from './split-brain.ts';
import type { ValidationTarget } from './target.ts';

export interface ValidateOptions {
  readonly seed: number;
  /** The command that repeats this run. It is printed and kept in the report. */
  readonly rerun: string;
  /** The number of Byzantine nodes in the Byzantine tests; default 1. */
  readonly byzantine?: number;
  /** The time for eventual consistency in milliseconds; default 500. */
  readonly consistencySlaMs?: number;
  /** Default: 1,000 operations by 16 processes. */
  readonly linearizability?: LinearizabilitySize;
  /** Called when a test begins or advances. The callback may throw (or reject) to stop the suite. */
  readonly onProgress?: (test: string, done: number, of: number) => void | Promise<void>;
  readonly onResult?: (result: TestResult) => void;
}

const VALIDATE_FIELDS: OptionFields<ValidateOptions> = {
  seed: 'refuse',
  rerun: 'refuse',
  byzantine: 'refuse',
  consistencySlaMs: 'refuse',
  linearizability: { fields: { operations: 'refuse', processes: 'refuse' } },
  onProgress: 'warn',
  onResult: 'warn',
};

/** Runs all seven tests in order. A test that the target does not support is SKIP with the reason, never PASS. */
export async function validate(target: ValidationTarget, options: ValidateOptions): Promise<ValidationReport> {
  checkFields('validate', options, VALIDATE_FIELDS);
  const { seed, byzantine = 1, consistencySlaMs = 500, linearizability = { operations: 1000, processes: 16 } } = options;
  const report = (test: string) => (done: number, of: number) => options.onProgress?.(test, done, of);
  const tests: readonly [string, () => TestResult | Promise<TestResult>][] = [
    ['network_partition_byzantine', () => networkPartitionByzantine(target, byzantine, seed)],
    ['network_partition_split_brain', () => networkPartitionSplitBrain(target, seed)],
    ['network_partition_convergence', () => networkPartitionConvergence(target, seed)],
    ['eventual_consistency_bounds', () => eventualConsistencyBounds(target, seed, consistencySlaMs)],
    ['split_brain_prevention', () => splitBrainPrevention(target, seed, report('split_brain_prevention'))],
    ['byzantine_fault_tolerance', () => byzantineFaultTolerance(target, byzantine, seed)],
    ['linearizability_violations', () => linearizabilityViolations(target, seed, linearizability)],
  ];
  const results: TestResult[] = [];
  for (const [test, run] of tests) {
    await options.onProgress?.(test, 0, 1);
    const result = await run();
    results.push(result);
    options.onResult?.(result);
  }
  const { notTested = [], engines } = target.profile ?? {};
  const limits = { ...(notTested.length > 0 ? { notTested } : {}), ...(engines === undefined ? {} : { engines }) };
  return { target: target.name, nodes: target.nodes, seed, rerun: options.rerun, results, ...limits };
}

export { eventualConsistencyBounds } from './bounds.ts';
export { byzantineFaultTolerance, networkPartitionByzantine } from './byzantine.ts';
export type { ConsensusAnswer } from './consensus-answer.ts';
export { linearizabilityViolations } from './linearizability.ts';
export type { OpenTarget } from './live-target.ts';
export { networkPartitionConvergence, networkPartitionSplitBrain } from './network-partition.ts';
export {
  type Property,
  type TestResult,
  type TestVerdict,
  type ValidationReport,
  validationExit,
  validationJson,
  worst,
} from './result.ts';
export { hiddenAddress, hiddenAddresses, hideSecrets } from './secrets.ts';
export { simulatedTarget } from './simulated-target.ts';
export { splitBrainPrevention } from './split-brain.ts';
export type { ScenarioDetail } from './split-verdict.ts';
export { groupsOfSizes } from './splits.ts';
export { systemTarget } from './system-cluster.ts';
export type { Timing, ValidationTarget } from './target.ts';
export type { Role, UserFunction } from './user-calls.ts';
export { type ClusterUnderTest, clusterTarget, type PartialCluster, type Subclass } from './user-cluster.ts';
export { validationDocument } from './validation-document.ts';
