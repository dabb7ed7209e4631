/** Finds the kind of a race, and the statements that conflict, from the cycle of the run that has failed. */
import { beginsWithLock, dataBeyondAppends, findNestedBegin, intersects, mayBlock, nameOfFact } from '../../dependencies/index.ts';
import { hasMissedAim, type OperationCall, type Work } from '../../experiments/index.ts';
import { type CallFault, type FaultCause, type FaultDiagnosis, faultOf, overlapFaultOf } from '../../faults/index.ts';
import type { ServiceStep } from '../../steps/index.ts';
import { embeddedRunOf, hasKeys } from '../../stores/index.ts';
import { leadingFact } from '../effects/difference.ts';
import { answerOf, type Trial } from '../effects/effects.ts';
import type { Fact } from '../effects/facts.ts';
import { cacheRaceOf } from '../judge/cache-races.ts';
import { deadlockIn } from '../judge/deadlocks.ts';
import { Examiner } from '../judge/examiner.ts';
import { stuckLinesOf } from '../judge/excuses/abandoned-jobs.ts';
import { blamedPollOf } from '../judge/excuses/server-errors.ts';
import { labelOfExperiment } from '../judge/finding.ts';
import { hasFlows } from '../judge/flow-damage.ts';
import type { Objection } from '../judge/judge.ts';
import { type LockFailure, lockFailureIn } from '../judge/locked-database.ts';
import { callIdOf } from '../judge/replays.ts';
import type { Survey } from '../survey/survey.ts';
import { isSameStatement, isWrite } from '../terms/statements.ts';
import type { Conflict } from './conflicts.ts';
import { type CycleKind, kindOfCycle } from './cycle-kinds.ts';
import { damageOf, differingFacts } from './damage.ts';
import { counterpartsOf, pathsOf, type Suspect } from './suspects.ts';

export type RaceKind =
  | CycleKind
  | 'read in earlier request'
  | 'deadlock'
  | 'locked database'
  | 'futile wait'
  | 'cache cleared before commit'
  | 'shared memory'
  | 'shared connection'
  | 'not found'
  | 'job claimed twice'
  | FaultCause;

/** A call with its steps: in the failed run, or for a retry in a run without the fault. */
export interface Party {
  readonly operation: string;
  readonly path: readonly ServiceStep[];
}

export interface Diagnosis {
  readonly kind: RaceKind;
  readonly objection: Objection;
  /** The call whose steps `first` and `harmful` are. */
  readonly party: Party;
  readonly other: Party;
  /** As the roles of a `BlamedStatement`. Undefined if there is no such step. */
  readonly first: ServiceStep | undefined;
  readonly harmful: ServiceStep | undefined;
  readonly rival?: ServiceStep | undefined;
  /** The call that changes data, and the later call that misses the change. If set, each step is shown with its own `operation`. */
  readonly calls?: readonly [OperationCall, OperationCall] | undefined;
  /** Of a cycle: the table or key at which each of these steps is on it. A join has others too. */
  readonly subjects?: ReadonlyMap<ServiceStep, string>;
}

/** Race kinds that a lock or a transaction fixes. Neither fix can span both a request and its job. */
const KINDS_FIXED_BY_LOCK: readonly RaceKind[] = ['separate writes', 'writes out of order', 'lost update'];

const sameIn = ({ outcome }: Trial, step: ServiceStep): readonly ServiceStep[] =>
  outcome.steps.filter((each) => isSameStatement(step, each));

/** The overlap has the step more often than the serial run, in which some check has prevented it. */
function isSurplus({ trial, order }: Objection, step: ServiceStep): boolean {
  // A worker's empty polls have the same shape as its claim, so they are not counted.
  const countIn = (run: Trial): number => sameIn(run, step).filter(({ isEmpty }) => !isEmpty || step.job === undefined).length;
  return countIn(trial) > countIn(order);
}

const causes = (step: ServiceStep, fact: Fact): boolean =>
  isWrite(step) && (fact.kind === 'called' ? step.kind === 'call' : intersects(step.writes, [nameOfFact(fact)]));

function isDamaging(objection: Objection, step: ServiceStep): boolean {
  const { extra, missing } = differingFacts(objection);
  return [...extra, ...missing].some((fact) => causes(step, fact)) || sameIn(objection.trial, step).some(({ collision }) => collision);
}

/**
 * If the cycle's own write has done no damage: the step that has, unless it only appends to a log. It is shown in place of that write.
 */
export function damagingStepOf({ objection, party: { path }, first, rival, harmful, calls }: Diagnosis): ServiceStep | undefined {
  if (objection.kind !== 'effects' || calls !== undefined) return undefined;
  const steps = path.filter((step) => isSurplus(objection, step) && isDamaging(objection, step));
  if (leadingFact(objection.difference).kind === 'called') return steps.find(({ kind }) => kind === 'call');
  if (!first || !rival || !harmful || isDamaging(objection, harmful)) return undefined;
  return steps.find((step) => path.indexOf(step) > path.indexOf(first) && intersects(step.writes, dataBeyondAppends(path)));
}

/** Takes source lines from the `evidence` run. On real processes, steps that this run lacks get their lines from the survey. */
function partyOf(survey: Survey, solo: Trial, evidence: Trial): Party {
  const surveyed = survey.profiles.get(solo.experiment.calls[0]?.operation ?? '')?.paths[0] ?? [];
  const withLine = (step: ServiceStep): ServiceStep => {
    const onSameInstance = sameIn(evidence, step).filter(({ node }) => node === step.node);
    const line = onSameInstance[step.occurrence]?.line ?? sameIn(evidence, step).find((each) => each.line)?.line;
    return { ...step, line: line ?? surveyed.find((each) => each.line && each.signature === step.signature)?.line };
  };
  return {
    operation: solo.experiment.calls[0]?.operation ?? labelOfExperiment(solo.experiment),
    // Keep all steps of a periodic job: `stepsOf` may drop them as routine background activity.
    path: (solo.experiment.calls.length === 0 ? solo.outcome.steps : survey.stepsOf(solo.outcome)).map(withLine),
  };
}

/** The steps of a call up to the step that was held or interrupted, and the rest. Without such a step, both are all steps. */
function aroundHit({ path }: Party, { outcome }: Trial): readonly [readonly ServiceStep[], readonly ServiceStep[]] {
  const hit = outcome.hit?.step;
  const count = path.findIndex(({ signature, occurrence }) => signature === hit?.signature && occurrence === hit.occurrence) + 1;
  return count === 0 ? [path, path] : [path.slice(0, count), path.slice(count)];
}

function diagnoseFault(fault: CallFault, objection: Objection, party: Party): FaultDiagnosis {
  const [before, after] = aroundHit(party, objection.trial);
  const { extra, missing } = differingFacts(objection);
  const repeated = party.path.filter((step) => extra.some((fact) => causes(step, fact)) && isSurplus(objection, step));
  const harmful =
    repeated.find(({ kind }) => kind === 'call') ??
    repeated.find((step) => sameIn(objection.trial, step).every((each) => !each.hasChangedNothing));
  const damage = { hasMoreMissingThanExtra: missing.length > extra.length, isDamaging: (step: ServiceStep) => isDamaging(objection, step) };
  const hasStuckRow = objection.kind === 'effects' && stuckLinesOf(objection.difference, objection.order).length > 0;
  const [wrongId] = objection.kind === 'effects' ? objection.difference.extra.flatMap((line) => callIdOf(line) ?? []) : [];
  return fault.diagnose({ wrongId, path: party.path, before, after, repeated: harmful, isWrite, hasStuckRow, ...damage }, objection.trial);
}

/** Blames the statement that queues the job. The job's own statements come from the failed run, in which they find other rows. */
function diagnoseEarlyJob(party: Party, trial: Trial): Pick<Diagnosis, 'kind' | 'first' | 'rival' | 'harmful'> {
  const [before] = aroundHit(party, trial);
  const harmful = before.at(-1);
  const isOfSender = ({ isBackground, job }: ServiceStep): boolean =>
    isBackground === harmful?.isBackground && job?.name === harmful.job?.name;
  const readsTooEarly = (step: ServiceStep): boolean =>
    step.isBackground && !isOfSender(step) && intersects(harmful?.writes ?? [], step.reads);
  const rival = trial.outcome.steps.find((step) => step.job && readsTooEarly(step)) ?? party.path.find(readsTooEarly);
  const writes = before.slice(0, -1).filter((step) => isOfSender(step) && isWrite(step));
  const queueing = writes.findLast(({ queues }) => queues && queues.name === rival?.job?.name) ?? writes.findLast(({ queues }) => queues);
  const first = queueing ?? writes.findLast(({ isInTransaction }) => !isInTransaction) ?? writes.at(-1);
  return { kind: 'job before commit', first, rival, harmful };
}

type Roles = Omit<Diagnosis, 'objection'>;

function partyIn(survey: Survey, trial: Trial, call: string | number | undefined): Party {
  const { calls } = trial.experiment;
  const { operation = '' } = calls.find(({ id }) => String(id) === String(call)) ?? calls[0] ?? {};
  return { operation, path: pathsOf(survey, trial).get(String(call)) ?? [] };
}

function diagnoseCycle(survey: Survey, conflict: Conflict, cycle: Suspect): Roles {
  const { trial } = conflict.objection;
  const { calls } = trial.experiment;
  const { opening, closing, serial } = cycle;
  const { call } = opening.from;
  const [party, other] = [partyIn(survey, trial, call), partyIn(survey, trial, opening.to.call)];
  const { step: write, access } = closing.to;
  const countWrites = ({ path }: Party): number =>
    path.filter(
      (step) =>
        step === write || step.accesses.some(({ name, action, writes }) => writes && name === access.name && action === access.action),
    ).length;
  const informed = partyIn(survey, serial, call);
  const isSent = access.action !== 'insert' && counterpartsOf(party.path, informed.path).get(write) !== undefined;
  const isLeftOut = !isSent && countWrites(informed) < countWrites(party);
  const isRefused = answerOf(serial, Number(call))?.ok === false && answerOf(trial, Number(call))?.ok === true;
  const [first, harmful] = [opening.from, closing.to].sort((a, b) => a.index - b.index).map(({ step }) => step);
  const named = [closing.to, opening.to, opening.from].filter(
    ({ isAssumed, access, step }) => !isAssumed && !access.isImplied && !hasKeys(step.peer),
  );
  const subjects = new Map(named.map(({ step, access }) => [step, access.name]));
  // A routine names no table.
  if (first === harmful && !subjects.has(write) && !opening.data.endsWith('*')) subjects.set(write, opening.data.replace(/^\S+ /, ''));
  const roles = { party, other, first, rival: opening.to.step, harmful, subjects };
  const isPoll = first?.kind === 'read' && first.isBackground && survey.isPoll(first);
  if (hasFlows(trial.experiment)) return { ...roles, kind: 'read in earlier request' };
  if (calls.length === 1 || isPoll) return { ...roles, kind: 'job claimed twice' };
  const kind = overlapFaultOf(trial.experiment)?.cause ?? kindOfCycle(conflict, cycle, isLeftOut || isRefused);
  const spansRequestAndJob = first?.isBackground === false && harmful?.job !== undefined;
  return { ...roles, kind: spansRequestAndJob && KINDS_FIXED_BY_LOCK.includes(kind) ? 'late job' : kind };
}

/** The database has found this cycle itself. Each call has waited at its last statement, for an earlier lock of the other call. */
function diagnoseDeadlock(victim: ServiceStep, parties: readonly [Party, Party]): Roles {
  const [party, other] = parties[1].path.includes(victim) ? [parties[1], parties[0]] : parties;
  const locks = (step: ServiceStep): boolean => step.peer === victim.peer && (isWrite(step) || step.kind === 'lock');
  const distanceOf = ({ atUs }: ServiceStep): number => Math.abs(atUs - victim.atUs);
  const [survivor] = other.path.filter(locks).sort((a, b) => distanceOf(a) - distanceOf(b));
  const lockAgainst = (waiting: ServiceStep | undefined, { path }: Party, own: ServiceStep | undefined): ServiceStep | undefined => {
    const earlier = path.slice(0, own && path.indexOf(own));
    return earlier.findLast((step) => waiting && step.isInTransaction && mayBlock(step, waiting)) ?? earlier.findLast(locks);
  };
  return {
    kind: 'deadlock',
    party,
    other,
    first: lockAgainst(survivor, party, victim),
    rival: lockAgainst(victim, other, survivor),
    harmful: victim,
  };
}

function diagnoseLock({ victim, read }: LockFailure, parties: readonly [Party, Party]): Roles {
  const [party, other] = parties[1].path.includes(victim) ? [parties[1], parties[0]] : parties;
  const earlier = other.path.filter((step) => embeddedRunOf(step) && step.atUs <= victim.atUs);
  const rival = earlier.findLast(isWrite) ?? (read ? other.path.find(isWrite) : (earlier.findLast(beginsWithLock) ?? earlier.at(-1)));
  return { kind: 'locked database', party, other, first: read, rival, harmful: victim };
}

function diagnoseWait(poll: ServiceStep, parties: readonly [Party, Party]): Roles {
  const [party, other] = parties[1].path.includes(poll) ? [parties[1], parties[0]] : parties;
  const rival = other.path.findLast((step) => step.kind !== 'commit' && intersects(step.writes, [...poll.reads, ...poll.writes]));
  return { kind: 'futile wait', party, other, first: undefined, rival, harmful: poll };
}

/** Whether calls on one instance have failed, while the same order on two instances ends well. */
function* needsOneProcess({ runner, knowledge }: Survey, { objection: { trial }, damage }: Conflict): Work<boolean> {
  const { calls } = trial.experiment;
  if (runner.frontCount < 2 || calls.length !== 2 || calls[0]?.instance !== calls[1]?.instance) return false;
  const apart = { ...trial.experiment, calls: calls.map((call) => ({ ...call, instance: (call.id - 1) % 2 })) };
  const { outcome, verdict } = yield* new Examiner(knowledge).judge(apart);
  const isRepeated = verdict.flatMap(damageOf).some((name) => damage.includes(name));
  return !isRepeated && !hasMissedAim(apart, outcome) && outcome.answers.every(({ ok }) => ok);
}

/** `solos` are in the order of the experiment's calls. */
export function* diagnose(survey: Survey, conflict: Conflict, solos: readonly Trial[]): Work<Diagnosis> {
  const { objection, cycle } = conflict;
  const { trial } = objection;
  const { schedule, calls } = trial.experiment;
  const alone = partyOf(survey, solos[0] as Trial, trial);
  const ofOneCall = { objection, party: alone, other: alone };
  const fault = faultOf(trial.experiment);
  const second = { operation: calls.at(-1)?.operation ?? alone.operation, path: alone.path };
  if (fault !== undefined) {
    const ofFault = diagnoseFault(fault, objection, alone);
    const [writer, reader] = ofFault.calls?.map(({ operation }) => ({ operation, path: trial.outcome.steps })) ?? [];
    return { objection, party: reader ?? alone, other: writer ?? (fault.effect === 'delays' ? second : alone), ...ofFault };
  }
  if (schedule.kind === 'overlap' && schedule.hold.aim.isBefore === true) return { ...ofOneCall, ...diagnoseEarlyJob(alone, trial) };
  const [party, other = party] = calls.map(({ id }) => partyIn(survey, trial, id)) as [Party, Party?];
  const { name, clear, fill, commit } = cacheRaceOf(objection) ?? {};
  const [writer, reader] = [partyIn(survey, trial, clear?.call), partyIn(survey, trial, fill?.call)];
  if (name === 'early-clear')
    return { objection, party: writer, other: reader, kind: 'cache cleared before commit', first: clear, rival: fill, harmful: commit };
  const victim = deadlockIn(trial.outcome);
  if (victim !== undefined) return { objection, ...diagnoseDeadlock(victim, [party, other]) };
  const locked = lockFailureIn(trial);
  if (locked !== undefined) return { objection, ...diagnoseLock(locked, [party, other]) };
  const nested = findNestedBegin(trial.outcome.steps);
  if (nested !== undefined && (nested.errorCode !== undefined || cycle === undefined))
    return { objection, party, other, kind: 'shared connection', first: undefined, harmful: nested };
  const poll = blamedPollOf(objection);
  if (poll !== undefined) return { objection, ...diagnoseWait(poll, [party, other]) };
  const stallCause = trial.outcome.stall && overlapFaultOf(trial.experiment)?.cause;
  const sharesMemory = !stallCause && !(cycle?.hasDamage && cycle.opening.kind === 'rw') && (yield* needsOneProcess(survey, conflict));
  if (cycle !== undefined && !sharesMemory) return { objection, ...diagnoseCycle(survey, conflict, cycle) };
  const [before, after] = aroundHit(party, trial);
  const harmful = after.find((step) => isDamaging(objection, step));
  if (stallCause) return { objection, party, other, kind: stallCause, first: before.findLast(isWrite), harmful: harmful ?? before.at(-1) };
  if (!sharesMemory) return { objection, party, other, kind: 'not found', first: undefined, harmful };
  return { objection, party, other, kind: 'shared memory', first: before === after ? undefined : before.at(-1), harmful };
}
