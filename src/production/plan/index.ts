export { type Answer, answer, messagesOf } from './answer.ts';
export { audit, type ChecklistPoint, checklistOf, type Finding } from './audit.ts';
export { type Rule, rules, type Severity } from './audit-rules.ts';
export { ledFrom, without, withRegion } from './change.ts';
export { hasLeader } from './decision.ts';
export { type GossipSize, gossipRounds } from './gossip.ts';
export { type Latency, latencyOf, leaderPlaces } from './latency.ts';
export { type JudgedNeed, judgeNeeds } from './needs.ts';
export { estimatedPairs, roundTripsOf } from './network.ts';
export { type Outages, outagesOf, writeAvailability } from './outages.ts';
export { type PlanInput, parsePlan } from './parse-plan.ts';
export { distanceKm, fibreMs, type Position, USUAL_DETOUR, usualRoundTripMs, vacuumMs } from './physics.ts';
export { type Clash, placementAdvice } from './placement.ts';
export { placeOf } from './places.ts';
export type { Plan, PlannedNode, PostgresSettings } from './plan.ts';
export { planSchema } from './plan-schema.ts';
export { type Availability, availability, nines } from './quorums/availability.ts';
export { disjoint } from './quorums/disjoint.ts';
export type { FailureDomain } from './quorums/failure-domains.ts';
export { byzantine, dual, flexible, grid, majority, threshold, weighted } from './quorums/kinds.ts';
export type { LinearProgram, LinearSolution, LinearSolver } from './quorums/linear-program.ts';
export { type Loss, losses } from './quorums/losses.ts';
export { isQuorum, type QuorumSystem, type Quorums } from './quorums/quorums.ts';
export { type Demand, leastLatency, leastLoad, type QuorumShare, type Strategy } from './quorums/strategy.ts';
export {
  freshShare,
  type MessageTime,
  type MessageTimes,
  measuredTime,
  publishedTimes,
  type ReadAfterWrite,
} from './read-after-write.ts';
export { planReference } from './reference.ts';
export type { Placement } from './search.ts';
export { changedSettings } from './settings.ts';
export { missShare, oversoldPerDay, oversoldShare } from './staleness.ts';
export type { StoreAdvice } from './stores.ts';
export { losesWrites, losingWrites, mayLoseWrites } from './survival.ts';
export { hasFixedLeader, replicationOf } from './systems/replication-of.ts';
