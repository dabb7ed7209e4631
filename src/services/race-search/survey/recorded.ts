/** The survey of recorded requests. Each starts from the state in which it was recorded, and so has no needs. */
import { LostStart, type RecordedOperation, type Work } from '../../experiments/index.ts';
import type { Trial } from '../effects/effects.ts';
import { tablesHiddenByIds } from './id-dependence.ts';
import { addProfile } from './profiling.ts';
import { type Profile, type Survey, succeeded } from './survey.ts';

/** Whether its login has failed, and so have all requests that were tried with that login. Each further try would cost restarts. */
function lacksLogin({ starts: { recorded }, knowledge, profiles }: Survey, name: string): boolean {
  const failed = [...knowledge.outcomes.replayFailures.keys()];
  const login = failed.find((each) => each === recorded?.loginOf?.(name));
  const reliesOnIt = (other: string): boolean => recorded?.loginOf?.(other) === login;
  return login !== undefined && !profiles.has(login) && failed.filter(reliesOnIt).length > 1 && ![...profiles.keys()].some(reliesOnIt);
}

function* replay(survey: Survey, operation: RecordedOperation): Work<Trial | null> {
  const { name, request, failureHint = '' } = operation;
  const { starts, timing, knowledge } = survey;
  if (lacksLogin(survey, name)) {
    knowledge.outcomes.replayFailures.set(name, `${name} (${request}) no longer replays: its login has failed`);
    return null;
  }
  const found = yield* survey.withFittingIds(yield* survey.run(survey.soloAfter([], name)));
  const mayWriteLater = succeeded(found) && starts.whyNotReplayed(found) !== null;
  const reason = starts.whyNotReplayed(mayWriteLater ? yield* survey.run({ ...found.experiment, settleMs: timing.longWaitMs }) : found);
  const hidden = (yield* tablesHiddenByIds(survey, operation, found)).join(', ');
  const failure = hidden
    ? `does not change ${hidden} with the large ids that new rows get in a search: let that code neither predict an id nor depend on its size`
    : reason && `no longer replays: ${reason}${failureHint}`;
  if (failure) knowledge.outcomes.replayFailures.set(name, `${name} (${request}) ${failure}`);
  return reason === null ? found : null;
}

/** Looks for the operation that has kept a recorded request from working. */
function* replayLoser(survey: Survey, { name, winners = [] }: RecordedOperation): Work<Trial | null> {
  const { starts, profiles } = survey;
  for (const start of winners.flatMap((winner) => (profiles.has(winner) && starts.recorded?.startsOf(winner, name)[0]) || [])) {
    starts.choose([name], start);
    const found = yield* survey.run(survey.soloAfter([], name));
    if (starts.whyNotReplayed(found) === null) return found;
  }
  survey.ineffective.add(name);
  return null;
}

/** Null if the request does not replay. */
export function* surveyRecorded(survey: Survey, operation: RecordedOperation): Work<Profile | null> {
  const { starts, runner, knowledge } = survey;
  const { name, winners } = operation;
  const found = yield* (winners === undefined ? replay : replayLoser)(survey, operation);
  const profile = found && (yield* addProfile(survey, found));
  // If this run is made now, its twin need not wait for the next second.
  if (profile?.watch === 'none') yield* survey.runUnlessKnown(survey.soloAfter([], name));
  const needsRestarts = runner.isRealTime === true && knowledge.outcomes.statefulOperations.has(name);
  if (!starts.recorded?.isForwardOnly && (needsRestarts || runner.usesUpStart?.(name))) starts.postpone(name);
  return profile;
}

/** Gives the operation up if the work cannot reach or keep its starting state. */
export function* unlessStartIsLost(survey: Survey, { name, request, winners }: RecordedOperation, work: Work<void>): Work<void> {
  try {
    yield* work;
  } catch (error) {
    if (!(error instanceof LostStart)) throw error;
    if (!survey.profiles.delete(name) && winners !== undefined) survey.ineffective.add(name);
    else survey.knowledge.outcomes.replayFailures.set(name, `${name} (${request}) could not be compared: ${error.message}`);
  }
}

/** The first operation of a pair has to be the earlier request. */
export function keepRecordedOrder({ starts, profiles }: Survey): void {
  for (const profile of starts.recorded?.operations.flatMap(({ name }) => profiles.get(name) ?? []) ?? []) {
    profiles.delete(profile.operation);
    profiles.set(profile.operation, profile);
  }
}
