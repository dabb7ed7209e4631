export {
  type Behaviour,
  behaviourMeanings,
  behaviours,
  checkedBehaviours,
  parseBehaviours,
  renamedReceivers,
} from './adversaries/behaviour.ts';
export { drawLiarPlan, LEAST_STEPS, LIAR_STEPS } from './adversaries/liar-plan.ts';
export { defineProtocol, type ExploredWorld, type Making, type ProtocolSpec } from './definition/define-protocol.ts';
export { descriptions } from './definition/descriptions.ts';
export type { KnownBug } from './definition/known-bug.ts';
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
} from './definition/protocol-definition.ts';
export { type Drawn, drawSettings, type SettingRules, settingsOf } from './definition/settings.ts';
export {
  type Action,
  type AnyNode,
  type Goal,
  Invariants,
  type LyingSpeech,
  PART_FIELDS,
  type Reach,
  type Settings,
  type Subject,
} from './definition/subject.ts';
export { agreementObserver, type Decisions } from './explorer/agreement-observer.ts';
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
export { CausedFaults, type FaultControls, type FaultReactions } from './faults/caused-faults.ts';
export { CAUSED_WORK_DUE } from './faults/fault-driver.ts';
export { messageFaultsSchema } from './faults/message-faults.ts';
export { withLeasesAndVersions, withoutLeases } from './faults/tolerated-faults.ts';
export { AsynchronousRun, type Process } from './impossibility/asynchronous-run.ts';
export { isBivalent, type Kept, keepUndecided } from './impossibility/bivalent-scheduler.ts';
export { Beliefs } from './judging/beliefs.ts';
export { validateSpec } from './judging/check-spec.ts';
export { decided, promisedChecks, runChecks } from './judging/workload-checks.ts';
export type { Distances, LivenessPlan, MessageFault, Plan, PlannedOperation, WorkloadPlan } from './plans/plan.ts';
export { parseReplay, REPLAY_VERSION, type ReplayFile, replayOf, withoutFacts } from './plans/replay-file.ts';
export { operationNames, withScript } from './plans/script.ts';
export { reliableLinks, type Script, scriptedPlan } from './plans/scripted-plan.ts';
export { drawPlan, type SwarmOptions } from './plans/swarm.ts';
export { oneServer } from './run/one-server.ts';
export { type RecordedRun, recordRun } from './run/record-run.ts';
export { type Printed, printedBy, Recorder } from './run/recorder.ts';
export { type JudgedRun, type RunControls, type RunOptions, type RunResult, simulate, type Violation } from './run/simulate.ts';
export { type TracedRun, tracedRunOf, traceRun } from './run/trace-run.ts';
export { type JudgedScenario, judgeScenario } from './scenarios/scenario-checks.ts';
export { delayMs, planOf, runScenario, type ScenarioRun, type SimulatedScenario, syncMs } from './scenarios/simulated-scenario.ts';
export { smallerScenario } from './scenarios/smaller-scenario.ts';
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
  SEED_RANGE_FIELDS,
} from './search/campaign.ts';
export { concludeCampaign, evidenceIn, namesFaults } from './search/campaign-evidence.ts';
export { generalGoals, leaderGoals } from './search/coverage.ts';
export {
  type FailureStory,
  failureStory,
  faultRecordInWords,
  type RecordedFailure,
  type StoryOptions,
  storyOf,
} from './search/failure-story.ts';
export { type Catch, type Hunt, type HuntBudget, hunt, huntBudget, type Quarry } from './search/hunt.ts';
export { failsAlike, SHRINK_FIELDS, type ShrinkOptions, type Shrunk, shrink } from './search/shrink.ts';
export type { Director } from './world/director.ts';
export { namesOf } from './world/names.ts';
export type { Observer, OperationHalf, Payload, WatchedWorld } from './world/observer.ts';
export { SymbolicCrypto } from './world/symbolic-crypto.ts';
export { World } from './world/world.ts';
