/**
 * The phases of an experiment, on any runner:
 *
 * 1. The calls of the prefix run one after the other. Rows may be made in place of further calls.
 * 2. The calls of the group run as the schedule demands, and the services get time to settle.
 * 3. The probes ask the services for the result.
 * 4. The changes of the databases are read.
 */

import { type Change, extrapolate, TooManyChanges } from '../database-changes/index.ts';
import { renewsSession, resultKeyOf } from '../steps/index.ts';
import { type Answer, type Experiment, firstIdOf, isWholeRun, type OperationCall, type Outcome, type Schedule } from './experiment.ts';
import { Group } from './schedules.ts';
import type { GroupResult, Stage } from './stage.ts';
import { copyState } from './state/test-state.ts';

/** In a twin each answer takes this much longer, so that measured durations show as noise. */
const TWIN_DELAY_MS = 3;

async function callAlone(stage: Stage, call: OperationCall, state: unknown): Promise<Answer> {
  const caller = stage.beginAlone(call, state);
  caller.allow();
  await stage.until(() => caller.answer !== null);
  return caller.answer as Answer;
}

type PrefixOutcome = Pick<Outcome, 'prefixAnswers' | 'prefixChanges' | 'lacksMadeRows'>;

/** Null if a whole replay, or a probe with made rows or a made amount, has changed too much. That must not end the search. */
function takeChanges({ contents }: Stage, experiment: Experiment): Promise<readonly Change[] | null> {
  const { prefix, calls } = experiment;
  const isProbe = calls.length === 1 && [...prefix, ...calls].some(({ extrapolation, variation }) => extrapolation ?? variation);
  const changes = contents.takeChanges();
  return isProbe || isWholeRun(experiment)
    ? changes.catch((error) => (error instanceof TooManyChanges ? null : Promise.reject(error)))
    : changes;
}

async function runPrefix(stage: Stage, experiment: Experiment): Promise<PrefixOutcome> {
  const { prefix, endsAtLimit } = experiment;
  const { contents } = stage;
  const prefixChanges: Change[] = [];
  let lacksMadeRows = false;
  const answers: Outcome['prefixAnswers'][number][] = [];
  for (const [i, call] of prefix.entries()) {
    if (call.extrapolation) prefixChanges.push(...(await contents.takeChanges()));
    stage.beginPhase();
    const answer = await callAlone(stage, call, stage.state);
    // In real time, a job's statements may be taken for the request's. The survey would read that as a limit, so it gets none of them.
    const mayIncludeJobs = stage.isRealTime && call.settleMs > stage.timing.quietMs;
    const own = mayIncludeJobs ? [] : stage.control.steps.filter(({ isBackground, isOfQueue }) => !isBackground && !isOfQueue);
    answers.push({ ...answer, signatures: own.map(resultKeyOf), renewals: own.filter(renewsSession).map(resultKeyOf) });
    await stage.sleep(call.settleMs);
    // The simulator's supervisor restarts processes by itself, and saved runs do not wait for that here.
    if (stage.isRealTime) await stage.recover();
    if (call.extrapolation) {
      const changes = await contents.takeChanges();
      prefixChanges.push(...changes);
      if (!(await extrapolate(contents, changes, call.extrapolation))) lacksMadeRows = true;
    }
    if (endsAtLimit && !answer.ok && [i - 2, i - 1].every((at) => answers[at]?.ok && prefix[at]?.operation === call.operation)) break;
  }
  const rest = prefix.length > 0 ? await takeChanges(stage, experiment) : [];
  prefixChanges.push(...(rest ?? []));
  lacksMadeRows ||= rest === null;
  return { prefixAnswers: answers, prefixChanges, ...(lacksMadeRows && { lacksMadeRows }) };
}

/** Each probe is sent twice, because an answer may say whether it came from a cache. */
async function runProbes(stage: Stage, probes: readonly OperationCall[], state: unknown): Promise<readonly Answer[]> {
  const answers: Answer[] = [];
  for (const probe of probes) {
    await callAlone(stage, probe, copyState(state));
    answers.push(await callAlone(stage, probe, copyState(state)));
  }
  return answers;
}

type RunFault = (stage: Stage, calls: readonly OperationCall[], schedule: Schedule) => Promise<GroupResult>;

/** `runFault` runs the schedule of the experiment's fault, if the experiment has a fault. */
export async function runPhases(stage: Stage, experiment: Experiment, runFault?: RunFault): Promise<Outcome> {
  const { calls, schedule, settleMs, probes, isTwin } = experiment;
  const { contents, control } = stage;
  const prefixStartMs = stage.dateMs;
  const ofPrefix = await runPrefix(stage, experiment);
  const tables = calls.every((call) => call.tables !== undefined) ? calls.flatMap((call) => call.tables ?? []) : undefined;
  // A recording may rely on the ids that its rows got when it was made.
  if (!isWholeRun(experiment)) await contents.spreadCounters(firstIdOf(experiment), tables);
  const stateOfProbes = copyState(stage.state);

  const startMs = stage.dateMs;
  stage.beginPhase();
  const readOutside = stage.beginGroup();
  // In real time, the twins of single calls are enough to show the durations.
  control.answerDelayMs = isTwin === true && !(stage.isRealTime && calls.length > 1) ? TWIN_DELAY_MS : 0;
  const group = await (runFault?.(stage, calls, schedule) ?? new Group(stage, calls).runInOrder(schedule));
  const groupEndMs = stage.dateMs;
  await stage.sleep(settleMs);
  await stage.recover();
  control.answerDelayMs = 0;
  const observed = { ...group, ...readOutside(), steps: [...control.steps] };

  const probeAnswers = await runProbes(stage, probes, stateOfProbes);
  await stage.endCalls(experiment, groupEndMs);
  const taken = await takeChanges(stage, experiment);
  const changed = taken === null ? ({ changes: [], lacksMadeRows: true } as const) : { changes: taken };
  const durationMs = stage.dateMs - prefixStartMs;
  return { ...observed, ...ofPrefix, probeAnswers, ...changed, crashes: stage.takeCrashes(), startMs, durationMs };
}
