export { type Asking, defineWorkload, type WorkloadDefinition } from './own-workload.ts';
export { workloadNamed, workloads } from './registry.ts';
export {
  type Completion,
  type Generator,
  type Operation,
  onlyReads,
  type Specification,
  type WorkloadKind,
  type WorkloadOptions,
} from './workload.ts';
