/** A target of the zoo, and how it is tested: through the public classes, with their defaults, as a user's running cluster. */
import { ConsensusTestFramework, DistributedKnowledgeValidator, type Outcome } from '../../src/api/validator/index.ts';
import { Random } from '../../src/base/core/index.ts';
import type { ClusterUnderTest } from '../../src/clusters/suites/index.ts';
import { inVirtualTime } from '../../test/support/virtual-time.ts';

const tests = {
  bounds: (cluster, seed) => new DistributedKnowledgeValidator(cluster, { seed }).testEventualConsistencyBounds(),
  splits: (cluster, seed) => new DistributedKnowledgeValidator(cluster, { seed }).testSplitBrainPrevention(),
  linearizability: (cluster, seed) => new DistributedKnowledgeValidator(cluster, { seed }).testLinearizabilityViolations(1000),
  partition: (cluster, seed) => new ConsensusTestFramework(cluster, { seed }).testSplitBrainPrevention(),
  convergence: (cluster, seed) => new ConsensusTestFramework(cluster, { seed }).testEventualConsistencyConvergence(),
} satisfies { readonly [name: string]: (cluster: ClusterUnderTest, seed: number) => Promise<Outcome> };

export type TestName = keyof typeof tests;
export const testNames = Object.keys(tests) as TestName[];

export interface Specimen {
  readonly name: string;
  readonly Store: new (random: Random, size?: number) => { cluster(): ClusterUnderTest };
  /** The number of nodes. The default is 3. */
  readonly size?: number;
  /** What the user declares, or leaves out, in the description of the cluster. */
  readonly declared?: { readonly [field: string]: unknown };
}

export interface BrokenSpecimen extends Specimen {
  /** The test that is meant for this fault. */
  readonly test: TestName;
  /** The right verdict. The default is FAIL. A set-up whose partitions do not work must give UNKNOWN. */
  readonly verdict?: 'UNKNOWN';
}

/** The seed decides the choices of the test, and the leader and all delays of the store. */
export function runTest({ name, Store, size, declared }: Specimen, test: TestName, seed: number): Promise<Outcome> {
  return inVirtualTime<Outcome>(() => tests[test]({ ...new Store(new Random(seed, name), size).cluster(), ...declared }, seed));
}
