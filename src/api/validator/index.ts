export { ConsensusTestFramework } from './consensus-framework.ts';
export { DistributedKnowledgeValidator } from './knowledge-validator.ts';
export { isSystem, openTarget } from './open-target.ts';
export type { ClusterMethods } from './subclass.ts';
export type { Outcome } from './test-runner.ts';
