/** Shared code for the faults that disturb a replay of the whole recording. Each replay is compared with an undisturbed replay. */
import { intersects } from '../dependencies/index.ts';
import type { Answer, Experiment, OperationCall, ReplaySchedule, Stage, Work } from '../experiments/index.ts';
import { hasEffect, type ServiceStep } from '../steps/index.ts';
import type { BlameableSteps, CallFault, FaultCause, FaultDiagnosis, FaultSearch, Oracle, ReplayScope, Trial } from './fault.ts';

export type Replay = Trial<ReplaySchedule>['experiment'];

/** Each pause is just longer than a common cache TTL. An answer that is still stale after the longest pause is a finding. */
const PAUSES_MS = [2000, 11_000, 65_000, 320_000, 970_000];
const LONGEST_REAL_PAUSE_MS = 11_000;
/** A quick search looks for the cause of a difference among this many changes. */
const MOST_SUSPECTS = 8;

export interface ReplayFault extends Pick<CallFault<ReplaySchedule>, 'askedBy' | 'findingKind' | 'cases' | 'circumstance' | 'describe'> {
  readonly name: ReplaySchedule['fault'];
  readonly placeKind: NonNullable<CallFault['placeKind']>;
  /** Runs after each change in the schedule's `at`. */
  disturb?(stage: Stage, calls: readonly OperationCall[]): Promise<void>;
  scopeOf?(trial: Trial, reference: Trial): ReplayScope;
  causeOf(trial: Trial<ReplaySchedule>): FaultCause;
}

/** The disturbed change. */
export const changeOf = ({ calls, schedule }: Pick<Replay, 'calls' | 'schedule'>): OperationCall | undefined =>
  calls.find(({ id }) => id === schedule.at.at(-1));

export const stepsOfCall = ({ outcome }: Trial, id: number): readonly ServiceStep[] => outcome.steps.filter(({ call }) => call === `${id}`);

/** Returns the undisturbed replay on one instance. Without a pause, all faults share that run. */
export function referenceOf({ calls, schedule: { changes, at, pauseMs }, ...experiment }: Replay): Replay {
  const schedule = {
    kind: 'replay',
    fault: 'other-instance',
    changes,
    at: [],
    isReference: true,
    ...(pauseMs && { at, pauseMs }),
  } as const;
  return { ...experiment, calls: calls.map((call) => ({ ...call, instance: 0 })), schedule };
}

export async function sendCall(stage: Stage, call: OperationCall): Promise<Answer> {
  stage.begin(call, 0);
  const caller = stage.callerOf(call.id);
  caller.allow();
  await stage.until(() => caller.answer !== null);
  return caller.answer as Answer;
}

/** Waits for the background work of a call. */
export async function settleAfter(stage: Stage, call: OperationCall, { changes }: ReplaySchedule): Promise<void> {
  await stage.sleep(call.settleMs);
  if (changes.includes(call.id)) await stage.replays?.drain();
  await stage.recover();
}

/** Runs the undisturbed replay. Returns null if there is no recording, or if its replay cannot be compared. */
export function* runReference(search: FaultSearch): Work<Trial<ReplaySchedule> | null> {
  const { requests } = search.replays;
  const changes = requests.flatMap(({ role }, i) => (role === 'change' ? i + 1 : []));
  if (changes.length === 0) return null;
  const experiment = referenceOf({ ...search.replays.experiment, schedule: { kind: 'replay', fault: 'other-instance', changes, at: [] } });
  const outcome = yield* search.run(experiment);
  const failed = requests.find(({ mustSucceed }, i) => mustSucceed && outcome.answers[i]?.ok !== true);
  if (failed !== undefined)
    search.addLimit(`instances, caches and replicas with ${failed.name}, which fails in a replay of the whole recording`);
  if (outcome.lacksMadeRows) search.addLimit('instances, caches and replicas, because the whole recording changes too many rows');
  return outcome.lacksMadeRows ? null : { experiment, outcome };
}

/**
 * Returns the changes to disturb one by one, in order. The suspects are the latest changes up to the call `wrongId`. A full search adds
 * the first and the last change of each route.
 */
export function changesToTry({ replays: { requests, isQuick } }: FaultSearch, changes: readonly number[], wrongId = 0): readonly number[] {
  const suspects = changes.filter((id) => id <= wrongId).slice(-MOST_SUSPECTS);
  const isFirstOrLastOfRoute = (id: number): boolean => {
    const alike = changes.filter((other) => requests[other - 1]?.kind === requests[id - 1]?.kind);
    return id === alike[0] || id === alike.at(-1);
  };
  return changes.filter((id) => suspects.includes(id) || (!isQuick && isFirstOrLastOfRoute(id)));
}

/** Runs the replay without judging it. Returns the id of its first wrong answer, Infinity if only data differs, or else undefined. */
export function* firstDifferenceOf(
  search: FaultSearch,
  experiment: Replay,
  fault?: Pick<ReplayFault, 'scopeOf'>,
): Work<number | undefined> {
  const [trial, usual] = [{ experiment, outcome: yield* search.run(experiment) }, referenceOf(experiment)];
  const reference = { experiment: usual, outcome: yield* search.run(usual) };
  const difference = yield* search.replays.compare(trial, reference, fault?.scopeOf?.(trial, reference));
  return difference === null ? undefined : (difference.wrongIds[0] ?? Number.POSITIVE_INFINITY);
}

/** Blames the change, the instance's earlier read of the same data, and the step or answer that depends on that read. */
export function diagnoseReplay(kind: FaultCause, { isDamaging, wrongId }: BlameableSteps, trial: Trial<ReplaySchedule>): FaultDiagnosis {
  const [{ calls }, { steps }, change] = [trial.experiment, trial.outcome, changeOf(trial.experiment) as OperationCall];
  const harmful = steps.find((step) => Number(step.call) > change.id && hasEffect(step) && isDamaging(step));
  const victim = calls.find(({ id }) => id === (harmful ? Number(harmful.call) : wrongId)) ?? change;
  const writes = stepsOfCall(trial, change.id).filter(hasEffect);
  // Data that the victim reads from the database is up to date, so a write to other data is the likelier cause.
  const ofVictim = victim === change ? [] : stepsOfCall(trial, victim.id);
  const unread = writes.filter((write) => !ofVictim.some(({ reads }) => intersects(reads, write.writes)));
  const suspects = unread.length > 0 ? unread : writes;
  const isRepeated = ({ signature }: ServiceStep): boolean => ofVictim.some((step) => step.signature === signature);
  const earlier = steps.filter((step) => Number(step.call) < change.id && step.kind === 'read' && !isRepeated(step));
  const readsChanged = (write: ServiceStep): ServiceStep | undefined => earlier.findLast(({ reads }) => intersects(reads, write.writes));
  const rival = suspects.find(readsChanged) ?? suspects[0];
  return { kind, first: rival && readsChanged(rival), rival, harmful, calls: [change, victim] };
}

const formatPause = (ms: number): string => (ms < 90_000 ? `${ms / 1000} s` : `${Math.round(ms / 60_000)} min`);

function* compareAfter<Objection>(fault: ReplayFault, experiment: Replay, oracle: Oracle<Objection>, pauseMs: number) {
  const paused = { ...experiment, schedule: { ...experiment.schedule, ...(pauseMs > 0 && { pauseMs }) } };
  const [trial, reference] = [yield* oracle.run(paused), yield* oracle.run(referenceOf(paused))];
  const successes = String(reference.outcome.answers.map(({ ok }) => ok));
  return { successes, difference: yield* oracle.compareReplays(trial, reference, fault.scopeOf?.(trial, reference)) };
}

/** Wrong data is a finding. A wrong answer goes to review if it is right again after a pause. */
function* judgeReplay<Objection>(fault: ReplayFault, trial: Trial<ReplaySchedule>, oracle: Oracle<Objection>): Work<Objection | null> {
  const reference = yield* oracle.run(referenceOf(trial.experiment));
  const difference = yield* oracle.compareReplays(trial, reference, fault.scopeOf?.(trial, reference));
  if (difference === null || difference.hasWrongData) return difference?.objection() ?? null;
  const usual = String(reference.outcome.answers.map(({ ok }) => ok));
  let healedMs: number | undefined;
  for (const ms of PAUSES_MS.filter((each) => oracle.skipsTime || each <= LONGEST_REAL_PAUSE_MS).reverse()) {
    const later = yield* compareAfter(fault, trial.experiment, oracle, ms);
    // If a login expires during the pause, both runs fail in the same way, which proves nothing.
    if (later.successes !== usual) continue;
    if (later.difference === null) healedMs = ms;
    else if (healedMs !== undefined) break;
    else return !oracle.skipsTime && oracle.excuses('old-answer') ? null : difference.objection(`, and still ${formatPause(ms)} later`);
  }
  if (healedMs === undefined) return difference.objection();
  return oracle.excuses('old-answer') ? null : difference.objection(`, for up to ${formatPause(healedMs)}`);
}

export const replayFault = (fault: ReplayFault): CallFault<ReplaySchedule> => ({
  ...fault,
  needs: { ability: 'replay', words: 'in a replay of the whole recording' },
  effect: 'replays',
  isIn: ({ schedule }: Experiment) => schedule.kind === 'replay' && schedule.fault === fault.name,
  async run(stage, calls, schedule) {
    const [answers, localFiles] = [[] as Answer[], [] as string[]];
    for (const call of calls) {
      const hidden = schedule.hasOwnDisks ? await stage.replays?.useDiskOf(call.instance) : undefined;
      if (schedule.at.includes(call.id - 1)) localFiles.push(...(hidden ?? []));
      answers.push(await sendCall(stage, call));
      await settleAfter(stage, call, schedule);
      if (!schedule.at.includes(call.id)) continue;
      if (schedule.pauseMs !== undefined) await stage.sleep(schedule.pauseMs);
      await fault.disturb?.(stage, calls);
    }
    return { answers, hit: null, heldMs: 0, wasBlocked: false, localFiles };
  },
  judge: (trial, oracle) => judgeReplay(fault, trial, oracle),
  diagnose: (steps, trial) => diagnoseReplay(fault.causeOf(trial), steps, trial),
});
