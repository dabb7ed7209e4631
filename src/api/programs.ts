/** The entry point `lightcone/programs`. */
export {
  type CheckContext,
  /** @deprecated Internal. */
  type CheckedProgram,
  type CheckProgramOptions,
  type Client,
  type ClientOptions,
  checkProgram,
  createClient,
  defaultFaults,
  defineProgram,
  /** @deprecated Internal. */
  drawProgramPlan,
  type HostRequest,
  type HostStub,
  /** @deprecated Internal. */
  hasStayedInUtc,
  /** @deprecated Internal. */
  inTurn,
  /** @deprecated Internal. */
  isProgram,
  type Mail,
  type Mailbox,
  type NodeAddress,
  type OperationContext,
  type OperationResult,
  type OperationsDefinition,
  /** @deprecated Internal. */
  PROGRAM_SEEDS,
  type PrepareContext,
  type ProgramDefinition,
  programFaults,
  /** @deprecated Internal. */
  programSystem,
  type RunOptions,
  type RunSeeds,
  type SeedsResult,
  type ServiceDefinition,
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
