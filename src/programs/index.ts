export { type CheckProgramOptions, checkProgram } from './check-program.ts';
export { databaseNames, diagnoseEngine, type EngineDiagnosis, enginesOfPlan } from './databases.ts';
export {
  type CheckedProgram,
  defineProgram,
  isProgram,
  type NodeAddress,
  type ProgramDefinition,
  programFaults,
  type ServiceDefinition,
} from './definition.ts';
export type { CheckContext, OperationContext, OperationResult, OperationsDefinition } from './operations/definition.ts';
export { programSystem } from './real-nodes.ts';
export {
  PROGRAM_SEEDS,
  type RunOptions,
  type RunSeeds,
  type SeedsResult,
  searchProgram,
  seedsInThisThread,
  smallFailure,
} from './search.ts';
export { type SimulateProgramOptions, type Simulation, simulateProgram } from './simulate-program.ts';
export { inTurn, type SearchedProgram, type SimulatedProgram, searchedProgram, simulatedProgram } from './simulation.ts';
export type { HostRequest, HostStub } from './stubbed-host.ts';
export { drawProgramPlan } from './subject.ts';
export { hasStayedInUtc } from './time-zone.ts';
