/** Runs each fault's experiments for one operation. */

import { conflicts, effectsOf } from '../../dependencies/index.ts';
import { type Experiment, stateBefore, type Work } from '../../experiments/index.ts';
import { type CallFault, isWriting, type Trial } from '../../faults/index.ts';
import { PLAIN_MESSAGES } from '../../queues/index.ts';
import type { ServiceStep } from '../../steps/index.ts';
import { needsOf, type Profile } from '../survey/survey.ts';
import { isEarlyOccurrence } from '../terms/statements.ts';
import { type CaseContext, mergeActions, probesFor } from './context.ts';
import { type ReplayExtent, replaysOf } from './replay-cases.ts';

/**
 * A restart after the last write of a single request only loses the answer, as a serial run can. That does not hold if the process keeps
 * something of the request in memory, goes on working, or uses its data when it starts.
 */
function losesOnlyAnswer(context: CaseContext, profile: Profile, { experiment, outcome }: Trial, step: ServiceStep): boolean {
  const { survey, outcomes, searchesBlindly } = context;
  const last = survey.pathOf(profile.operation, outcome).findLast((each) => isWriting(each) || effectsOf(each).length > 0);
  const isLast = last?.signature === step.signature && last.occurrence === step.occurrence;
  const usesMemory =
    outcomes.needsFreshProcesses(experiment) || outcomes.cachingOperations.has(profile.operation) || experiment.probes.length > 0;
  const endsWithAnswer = outcome.answers[0]?.requests.length === 1 && profile.settleMs <= survey.timing.quietMs;
  // A real process may start before its statements are watched.
  const isUnusedAtStart = survey.knowledge.isRealTime !== true && survey.startUp !== undefined && !conflicts(survey.startUp, profile.data);
  return isLast && !searchesBlindly && !usesMemory && endsWithAnswer && isUnusedAtStart;
}

/** Builds an experiment that starts at the end of the recording, or else after one call of each writing operation that deletes nothing. */
function afterAllOperations({ survey }: CaseContext): Experiment {
  const { effects } = survey.knowledge;
  const addsData = ({ isReader, found }: Profile): boolean => !isReader && effects.factsOf(found).every(({ kind }) => kind !== 'deleted');
  const writers = survey.profilesOf(survey.handWritten).filter(addsData);
  const actions = mergeActions(survey, ...writers.map((each) => [...needsOf(each), { operation: each.operation, variant: 0 }]));
  const [{ start: _, ...experiment }, end] = [survey.experimentOf(actions, []), survey.starts.recorded?.end];
  return { ...experiment, ...(end && { start: end }) };
}

/** If both requests are recorded, `second` must come later in the recording. An operation that follows itself uses another variant. */
function groupsBefore({ survey }: CaseContext, first: Profile, second: Profile): readonly Experiment[] {
  const { starts } = survey;
  const [a, b] = [first.operation, second.operation];
  const needs = mergeActions(survey, needsOf(first), needsOf(second)).filter(({ operation }) => operation !== a || first.needs.includes(a));
  const calls = [survey.callOf({ operation: a, variant: 0 }, 1), survey.callOf({ operation: b, variant: Number(a === b) }, 2)];
  const group = survey.experimentOf(needs, calls);
  const names = starts.recorded?.operations.map(({ name }) => name) ?? [];
  if (!names.includes(a) || !names.includes(b)) return [group];
  if (names.indexOf(b) <= names.indexOf(a)) return [];
  const following = calls.map((call) => (call.id === 1 ? call : { ...call, variation: { ...call.variation, follows: a } }));
  return [...starts.candidatesOf(a, b).slice(0, 1), stateBefore(a)].map((start) => ({ ...group, calls: following, start }));
}

export function* faultCases(
  context: CaseContext,
  profile: Profile,
  faults: readonly CallFault[],
  extent: ReplayExtent = 'all',
): Work<void> {
  const { survey, outcomes } = context;
  const replays = replaysOf(context, extent);
  for (const fault of faults)
    yield* fault.cases({
      ...context,
      profile,
      profiles: survey.profiles,
      timing: survey.timing,
      abilities: survey.knowledge.abilities,
      groupOf(actions, furtherNeeds) {
        const needs = needsOf(profile, actions[0]?.variant);
        const calls = actions.map((action, i) => survey.callOf(action, i + 1));
        const probes = probesFor(context, [profile, ...actions.slice(1).map(({ operation }) => survey.profileOf(operation))]);
        return survey.experimentOf(furtherNeeds === undefined ? needs : mergeActions(survey, needs, furtherNeeds), calls, probes);
      },
      groupsBefore: (other) => groupsBefore(context, profile, survey.profileOf(other.operation)),
      isWaiting: ({ name, library }) => !survey.knowledge.effects.startedJobs.has(name) && library !== PLAIN_MESSAGES,
      webhookOf: (operation) => survey.starts.recorded?.operations.find(({ name }) => name === operation)?.webhook,
      replays,
      afterAllOperations: () => afterAllOperations(context),
      run: (experiment) => outcomes.of(experiment),
      stepsOf: (outcome) => survey.stepsOf(outcome),
      pathOf: (outcome) => survey.pathOf(profile.operation, outcome),
      mayAimAt: isEarlyOccurrence,
      losesOnlyAnswer: (alone, step) => losesOnlyAnswer(context, profile, alone, step),
      learnStartUp: (outcome) => survey.learnStartUp(outcome),
    });
}
