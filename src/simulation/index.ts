export {
  type Behaviour,
  behaviourMeanings,
  behaviours,
  checkedBehaviours,
  parseBehaviours,
  renamedReceivers,
} from './adversaries/behaviour.ts';
export { drawLiarPlan, LEAST_STEPS, LIAR_STEPS } from './adversaries/liar-plan.ts';
export { Beliefs } from './beliefs.ts';
export {
  type CampaignOptions,
  type CampaignResult,
  campaign,
  type Failure,
  goalsOf,
  type JudgedCampaign,
  joinResults,
  noResults,
  runSeed,
  type SeedResults,
} from './campaign.ts';
export { concludeCampaign, evidenceIn, namesFaults } from './campaign-evidence.ts';
export { validateSpec } from './check-spec.ts';
export { generalGoals, leaderGoals } from './coverage.ts';
export { defineProtocol, type ExploredWorld, type Making, type ProtocolSpec } from './define-protocol.ts';
export { descriptions } from './descriptions.ts';
export type { Director } from './director.ts';
export type { Exploration, Finding, Truncation } from './explorer/exploration.ts';
export { explore } from './explorer/explore.ts';
export {
  type Coverage,
  defaultCoverage,
  type ExploredPart,
  type ExploreProtocolOptions,
  exploreProtocol,
  type ProtocolExploration,
} from './explorer/explore-protocol.ts';
export { LiarNode, type Saying } from './explorer/liar.ts';
export { LinearObserver } from './explorer/linear-observer.ts';
export { type Hearsay, HearsayModel, type Judgement, type Neighbour, type Offer } from './explorer/message-sets/hearsay.ts';
export { Life } from './explorer/message-sets/life.ts';
export { subsets } from './explorer/message-sets/subsets.ts';
export { ActionList, type Model, type Property, Successors } from './explorer/model.ts';
export { OrderObserver } from './explorer/order-observer.ts';
export { type Lies, Traitor } from './explorer/traitor.ts';
export { nameOf } from './explorer/transition.ts';
export { walk } from './explorer/walk.ts';
export { WorldModel } from './explorer/world-model.ts';
export type { Broken, HistoryObserver, WorldEvent, WorldOptions } from './explorer/world-options.ts';
export { type FailureStory, failureStory, type StoryOptions } from './failure-story.ts';
export { type Catch, type Hunt, type HuntBudget, hunt, huntBudget, type Quarry } from './hunt.ts';
export { AsynchronousRun, type Process } from './impossibility/asynchronous-run.ts';
export { isBivalent, type Kept, keepUndecided } from './impossibility/bivalent-scheduler.ts';
export type { KnownBug } from './known-bug.ts';
export { messageFaultsSchema } from './message-faults.ts';
export type { Observer, OperationHalf, Payload, WatchedWorld } from './observer.ts';
export { oneServer } from './one-server.ts';
export type { Distances, LivenessPlan, MessageFault, Plan, PlannedOperation, WorkloadPlan } from './plan.ts';
export {
  type ComparedProtocol,
  comparedTimes,
  type ExploreRequest,
  isProtocol,
  minority,
  type ProtocolDefinition,
  type ProtocolFunctions,
  protocolOf,
  third,
} from './protocol-definition.ts';
export { type RecordedRun, recordRun } from './record-run.ts';
export { type Printed, printedBy, Recorder } from './recorder.ts';
export { parseReplay, REPLAY_VERSION, type ReplayFile, replayOf } from './replay-file.ts';
export { type JudgedScenario, judgeScenario } from './scenario-checks.ts';
export { operationNames, withScript } from './script.ts';
export { type Script, scriptedPlan } from './scripted-plan.ts';
export { type Drawn, drawSettings, type SettingRules, settingsOf } from './settings.ts';
export { failsAlike, type ShrinkOptions, type Shrunk, shrink } from './shrink.ts';
export { type JudgedRun, type RunControls, type RunOptions, type RunResult, simulate, type Violation } from './simulate.ts';
export { delayMs, planOf, runScenario, type ScenarioRun, type SimulatedScenario, syncMs } from './simulated-scenario.ts';
export { smallerScenario } from './smaller-scenario.ts';
export { type Action, type AnyNode, type Goal, Invariants, type LyingSpeech, type Reach, type Settings, type Subject } from './subject.ts';
export { drawPlan, type SwarmOptions } from './swarm.ts';
export { SymbolicCrypto } from './symbolic-crypto.ts';
export { withLeasesAndVersions, withoutLeases } from './tolerated-faults.ts';
export { type TracedRun, traceRun } from './trace-run.ts';
export { decided, promisedChecks, runChecks } from './workload-checks.ts';
export { World } from './world.ts';
