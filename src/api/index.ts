/** The entry point `lightcone`, for Node.js: the names that most programs start with. Each has an example in its comment. */
export { LightconeError, StateNode } from '../base/core/index.ts';
export { defineSystem } from '../clusters/adapters/index.ts';
export { checkSystem } from '../clusters/suites/vitest.ts';
export { AddWinsSet, Counter } from '../libraries/crdt/index.ts';
export { SavedReplica } from '../libraries/crdt-sync/index.ts';
export { openEventStore } from '../libraries/event-store/index.ts';
export { Discovery, Membership } from '../libraries/membership/index.ts';
export { latencyOf, parsePlan } from '../production/plan/index.ts';
export { createMonitor, DistributedKnowledgeMonitor, lookingAt } from '../production/watch/index.ts';
export { defineProgram } from '../services/definition/index.ts';
export { checkProgram, simulateProgram } from '../services/simulated-runner/index.ts';
export { defineProtocol } from '../simulator/index.ts';
export { checkOperations, defineModel } from '../verdicts/checkers/index.ts';
export { defineScenario } from '../verdicts/scenario/index.ts';
export { defineWorkload } from '../verdicts/workloads/index.ts';
export { ConsensusTestFramework, DistributedKnowledgeValidator } from './validator/index.ts';
