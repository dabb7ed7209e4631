/** The entry point `lightcone/programs`. */
export {
  type CheckContext,
  /** @deprecated Internal. */
  type CheckedProgram,
  defaultFaults,
  defineProgram,
  type HostStub,
  /** @deprecated Internal. */
  isProgram,
  type NodeAddress,
  type OperationContext,
  type OperationResult,
  type OperationsDefinition,
  type PrepareContext,
  type ProgramDefinition,
  programFaults,
  type ServiceDefinition,
} from '../services/definition/index.ts';
export { type Client, type ClientOptions, createClient, type Mail, type Mailbox } from '../services/experiments/index.ts';
export {
  /** @deprecated Internal. */
  programSystem,
} from '../services/key-value-check/index.ts';
export {
  type CheckProgramOptions,
  checkProgram,
  /** @deprecated Internal. */
  drawProgramPlan,
  /** @deprecated Internal. */
  hasStayedInUtc,
  /** @deprecated Internal. */
  inTurn,
  /** @deprecated Internal. */
  PROGRAM_SEEDS,
  type RunOptions,
  type RunSeeds,
  type SeedsResult,
  type SimulatedProgram,
  type SimulateProgramOptions,
  type Simulation,
  searchProgram,
  seedsInThisThread,
  simulatedProgram,
  simulateProgram,
  /** @deprecated Internal. */
  smallFailure,
} from '../services/simulated-runner/index.ts';
export type { HostRequest } from '../services/wire/index.ts';
