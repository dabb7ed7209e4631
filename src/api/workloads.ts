/** The entry point `lightcone/workloads`. */

export {
  /** @deprecated Internal. */
  FINAL_QUESTIONS,
} from '../verdicts/trace/index.ts';
export {
  type Asking,
  type Completion,
  defineWorkload,
  type Generator,
  type Operation,
  onlyReads,
  type Specification,
  type WorkloadDefinition,
  type WorkloadKind,
  type WorkloadOptions,
  workloadNamed,
  workloads,
} from '../verdicts/workloads/index.ts';
