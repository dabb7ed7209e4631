/** Why a test does not apply to a target. Each function returns the reason, or null if the test can run. */
import { profileOf, type ValidationTarget } from './target.ts';

/** Under these promises, both sides of a partition may accept writes. */
const available: readonly string[] = ['eventual', 'causal'];

export const withoutOperations = (target: ValidationTarget): string | null => profileOf(target).lacks?.operations ?? null;

/** For tests that read and write during a partition. */
export const withoutPartitions = (target: ValidationTarget): string | null => withoutOperations(target) ?? withoutCuts(target);

/** For tests that need only the partition itself. */
export function withoutCuts(target: ValidationTarget): string | null {
  const { lacks, faults } = profileOf(target);
  if (lacks?.partitions !== undefined) return lacks.partitions;
  if (target.nodes.length < 2) return 'a single node cannot be partitioned';
  return faults.includes('partition') ? null : `${target.scenarioTarget} does not promise to survive partitions`;
}

export function withoutSingleWriter(target: ValidationTarget): string | null {
  const { consistency, elections, lacks } = profileOf(target);
  const name = target.scenarioTarget;
  if (consistency === null) return withoutOperations(target) ?? `${name} does not promise one order of writes`;
  if (available.includes(consistency)) return `${name} promises ${consistency} consistency: both sides of a partition may accept writes`;
  return elections === true ? withoutCuts(target) : (lacks?.leaders ?? withoutPartitions(target));
}

export function withoutLinearizability(target: ValidationTarget): string | null {
  const { consistency } = profileOf(target);
  const name = target.scenarioTarget;
  if (consistency === null) return withoutOperations(target) ?? `${name} does not promise linearizable reads and writes`;
  return consistency === 'linearizable' ? withoutOperations(target) : `${name} promises ${consistency} consistency, not linearizability`;
}
