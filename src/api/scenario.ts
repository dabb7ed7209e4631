/** The entry point `lightcone/scenario`. */
export {
  type Candidates,
  type CheckSpec,
  connectionFaults,
  cutLinks,
  type DrawOptions,
  defineScenario,
  drawSchedule,
  type Fault,
  type FaultAction,
  type FaultContext,
  type FaultGenerator,
  type FaultInput,
  type FaultKind,
  faultKinds,
  faultTargets,
  generators,
  /** @deprecated Internal. */
  isResolved,
  /** @deprecated Internal. */
  isSymbolic,
  type JsonSchema,
  type Link,
  type LinkTarget,
  leaderAware,
  /** @deprecated Internal. */
  linkEnds,
  /** @deprecated Internal. */
  momentaryFaults,
  type NodeSpec,
  type PartitionShape,
  parseScenario,
  type ResolvedFault,
  type RoundTripSpec,
  resolveFault,
  resolveLinks,
  resolveTarget,
  rotatingMinorities,
  SCENARIO_VERSION,
  type Scenario,
  type ScenarioInput,
  type SymbolicTarget,
  /** @deprecated Internal. */
  scenarioReference,
  scenarioSchema,
  /** @deprecated Internal. */
  schemaFields,
  /** @deprecated Internal. */
  show,
  smallerSchedules,
  symbolicTargets,
  type Target,
  type TargetResolver,
  /** @deprecated Internal. */
  targetResolver,
  uniform,
  /** @deprecated Internal. */
  Validator,
  type WorkloadSpec,
  writersFall,
} from '../verdicts/scenario/index.ts';
