export {
  connectionFaults,
  type Fault,
  type FaultAction,
  type FaultKind,
  type LinkTarget,
  momentaryFaults,
  type PartitionShape,
  type Target,
} from './fault.ts';
export { defineScenario, parseScenario, type ScenarioInput } from './parse.ts';
export { fields as schemaFields, scenarioReference } from './reference.ts';
export type { FaultInput } from './repeat.ts';
export { faultTargets, isResolved, type ResolvedFault, resolveFault } from './resolve.ts';
export {
  type CheckSpec,
  type NodeSpec,
  type RoundTripSpec,
  SCENARIO_VERSION,
  type Scenario,
  type ScriptedOperation,
  type WorkloadSpec,
} from './scenario.ts';
export {
  type FaultContext,
  type FaultGenerator,
  generators,
  leaderAware,
  rotatingMinorities,
  uniform,
  writersFall,
} from './schedules/generators.ts';
export { type DrawOptions, drawSchedule } from './schedules/rounds.ts';
export { type Candidates, smallerSchedules } from './schedules/smaller.ts';
export { faultKinds, type JsonSchema, object as objectSchema, scenarioSchema } from './schema.ts';
export {
  cutLinks,
  isSymbolic,
  type Link,
  linkEnds,
  resolveLinks,
  resolveTarget,
  type SymbolicTarget,
  symbolicTargets,
  type TargetResolver,
  targetResolver,
} from './targets.ts';
export { show, Validator } from './validate.ts';
