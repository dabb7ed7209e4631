/** The entry point `lightcone/workloads`. */
export {
  type Asking,
  type Completion,
  defineWorkload,
  FINAL_QUESTIONS,
  type Generator,
  type Operation,
  onlyReads,
  type Specification,
  type WorkloadDefinition,
  type WorkloadKind,
  type WorkloadOptions,
  workloadNamed,
  workloads,
} from '../workloads/index.ts';
