/** An experiment is plain data: some calls of operations, and how they are ordered or disturbed. Running it gives an outcome. */

import { isObject } from '../../base/core/index.ts';
import type { Change, Extrapolation, Json } from '../database-changes/index.ts';
import type { Aim, JobRun, ServiceStep } from '../steps/index.ts';
import { embeddedRunOf } from '../stores/index.ts';
import { type HostRequest, MAIL } from '../wire/index.ts';
import type { Patch, PatchReport } from './patches/patch.ts';
import type { StartingState } from './recorded.ts';
import type { Variation } from './variation.ts';

/** One execution of an operation. */
export interface OperationCall {
  readonly operation: string;
  /** The operation's `id`. The calls of the group have 1 to `MOST_CALLS`. */
  readonly id: number;
  /** Decides what the operation's `random` picks. Calls with the same variant pick the same. */
  readonly variant: number;
  /** Of a recorded request that is not sent as it was recorded. */
  readonly variation?: Variation;
  /** In a replay of the whole recording: the call sends the `next` recorded request, or an `extra` read-only request. */
  readonly replays?: 'next' | 'extra';
  /** In a replay of the whole recording: the request only reads. */
  readonly isView?: true;
  /** Counts the instances that clients ask, from 0, and beyond these the further workers of their clusters. */
  readonly instance: number;
  /** The time that its background work needs. */
  readonly settleMs: number;
  /** The tables of MySQL that it writes, whose counters are slow to move. Absent: not known. */
  readonly tables?: readonly string[];
  /** In real time: pollers wait at the proxy, so that a queued job is compared as data. A group needs it on all calls. */
  readonly holdsPollers?: true;
  /** In a prefix: after the call, Lightcone writes the rows of further such calls itself. */
  readonly extrapolation?: Extrapolation;
}

export const MOST_CALLS = 3;

/** The answer to a step is delayed. */
export interface Hold {
  readonly aim: Aim;
  readonly forMs: number;
}

/** In a serial schedule, one call sends requests while all others wait. */
export interface Turn {
  readonly id: number;
  /** Absent: all that are left. */
  readonly requests?: number;
  /** The last of these requests fails in this way. The call's next turn starts the operation again. */
  readonly loses?: 'request' | 'answer';
  /** The time before the turn. */
  readonly pauseMs?: number;
}

export interface SerialSchedule {
  readonly kind: 'serial';
  readonly turns: readonly Turn[];
  /** Delays a step of the call `id`. The next turn still waits for the end of that call. */
  readonly hold?: Hold & { readonly id: number };
  /** Background work waits for the end of the last turn. */
  readonly postponesBackground?: boolean;
}

/** The first call is held. After `leadMs` the others run, one after the other. The hold ends with them, or after its time. */
export interface OverlapSchedule {
  readonly kind: 'overlap';
  readonly hold: Hold;
  readonly leadMs: number;
  /** The hold ends after the second call. The next such step is then held for the third: that of a retry, or of the call that had waited. */
  readonly holdsAgain: boolean;
}

/** One request of each call begins `offsetUs` after that of the call before it. All other requests are sent one after the other. */
export interface TogetherSchedule {
  readonly kind: 'together';
  readonly offsetUs: number;
  /** For each call, how many of its requests come before that. */
  readonly leading: readonly number[];
  /** If present, it is a statement of each of these requests that begins `offsetUs` after the other. */
  readonly slowRows?: SlowRows;
}

/** Each call is held before a statement until all calls have reached theirs. The statements then pause after each row that they write. */
export interface SlowRows {
  /** The tables whose rows are slow, in lower case and without schema or database. */
  readonly tables: readonly string[];
  /** For each call. The occurrences count from the start of the request. */
  readonly aims: readonly Aim[];
  /** How long each statement is waited for. A lock of an earlier call may keep it from coming. */
  readonly waitMs: number;
}

/** A fault hits the only call after a step. If the call fails, its client tries again after `waitMs`. */
export interface RetrySchedule {
  readonly kind: 'retry';
  readonly aim: Aim;
  /** The name of a fault in `FAULTS`. */
  readonly fault: 'kill' | 'reset' | 'stall' | 'lag' | 'timeout' | 'outage' | 'lost-commit' | 'serialization-failure' | 'lost-ack';
  readonly waitMs: number;
  /** The name of the job that runs the target step. */
  readonly job?: string;
}

/** The second call begins when the first call has been answered. A job of the first call runs between the two, or after both. */
export interface LateJobSchedule {
  readonly kind: 'late-job';
  readonly job: string;
  /** The job is late: it is held before this step. */
  readonly aim?: Aim;
  /** The job is late: all polls wait for the end of the second call. */
  readonly postponesBackground?: true;
  /** For a job that was queued with a delay: whether it runs `between` the calls (on time), or at the `end` (late). */
  readonly awaited?: 'between' | 'end';
}

/** When a request of the first call is delivered again. Requests are counted from 0, and `instance` from that of the original. */
export type Repetition = { readonly instance: number } & (
  | { readonly moment: 'together'; readonly request: number }
  /** While a step is held. The request that is repeated is the one that took the step. */
  | { readonly moment: 'held'; readonly hold: Hold }
  /** When the request `after` has been answered, and before the next one. */
  | { readonly moment: 'between'; readonly request: number; readonly after: number }
  /** After all calls. */
  | { readonly moment: 'end'; readonly request: number }
);

/** The calls run one after the other. Each begins only when the one before it has ended. */
export interface RedeliverySchedule {
  readonly kind: 'redelivery';
  /** The time between two calls. */
  readonly pauseMs: number;
  /** The time after the last call, and before a repetition at the end. */
  readonly lateMs: number;
  /** Absent in the run with which the others are compared. */
  readonly repetition?: Repetition;
}

/** Runs no calls, and skips `travelMs` in coarse steps. With an `aim`, then observes the periodic job that sends that step. */
export interface PeriodicSchedule {
  readonly kind: 'periodic';
  readonly travelMs: number;
  readonly aim?: Aim;
  /** The service that runs the job, and the data that the job writes, as in the `writes` of a step. */
  readonly service?: string;
  readonly data?: readonly string[];
  /** A poll begins the job, so the target step is held until every instance has polled. */
  readonly isPolled?: true;
  /** Only the first instance of each service runs. */
  readonly hasOneInstance?: true;
  /** The fault to inject at the target step (`aim`). */
  readonly fault?: RetrySchedule['fault'];
  /** Replaces `aim` in an undisturbed run: the services are observed for this long after `travelMs`. */
  readonly watchMs?: number;
}

/** The calls run one after the other on newly started processes, each on its `instance`. The jobs of a change end before the next call. */
export interface ReplaySchedule {
  readonly kind: 'replay';
  /** The name of a fault in `FAULTS`. */
  readonly fault: 'other-instance' | 'restart' | 'eviction' | 'stale-read';
  /** `changes` has the ids of the calls that change data. `at` has the ids of the changes that the fault disturbs. */
  readonly changes: readonly number[];
  readonly at: readonly number[];
  /** The run is the baseline: it has the same timing, but the fault is not injected. */
  readonly isReference?: true;
  /** The pause after each disturbed call. */
  readonly pauseMs?: number;
  /** An instance does not see the files that another instance writes. */
  readonly hasOwnDisks?: true;
  /** The calls of the client that makes the disturbed change, those of them that read the changed item, and the change's values. */
  readonly writer?: Record<'calls' | 'itemReads', readonly number[]> & { readonly values: readonly string[] };
}

/** Two instances start on the databases that `setup` has left. The first is held at `aim` until the second has started. */
export interface StartSchedule {
  readonly kind: 'start';
  /** Absent: the second instance starts after the first. */
  readonly aim?: Aim;
}

/** Two events arrive in reverse order. An event that is refused is delivered again after the other event. */
export interface SwapSchedule {
  readonly kind: 'swap';
}

export type Schedule =
  | ReplaySchedule
  | StartSchedule
  | SwapSchedule
  | SerialSchedule
  | OverlapSchedule
  | TogetherSchedule
  | RetrySchedule
  | RedeliverySchedule
  | PeriodicSchedule
  | LateJobSchedule;

export interface Experiment {
  /** Absent: the state that `prepare` has left. */
  readonly start?: StartingState;
  /** These run first, one after the other. */
  readonly prefix: readonly OperationCall[];
  /** The prefix ends early when a call is refused right after two successes of its operation. */
  readonly endsAtLimit?: true;
  /** The group, whose effects are compared. */
  readonly calls: readonly OperationCall[];
  readonly schedule: Schedule;
  /** The time between the last answer and the reading of the databases. */
  readonly settleMs: number;
  /** Reads at the end, which show what caches hold. */
  readonly probes: readonly OperationCall[];
  /** Sequences are moved only a little, for a service that cannot store long ids. */
  readonly hasShortIds?: boolean | undefined;
  /** The same experiment with other random numbers, counters, times and latencies. What differs then is noise. */
  readonly isTwin?: boolean;
  /** In real time: the twin need not wait for the next second. */
  readonly mayShareTimes?: true;
  /** The remedy that is on trial. Experiments with different patches share neither processes nor databases. */
  readonly patch?: Patch;
}

/** Generated ids begin here. They are easy to tell from amounts and counts. */
const FIRST_ID = 7_310_101;
const FIRST_SHORT_ID = 101;
const IDS_BEFORE_TWIN = 500;

/** Where the counters of the databases begin in an experiment. */
export const firstIdOf = ({ hasShortIds, isTwin }: Pick<Experiment, 'hasShortIds' | 'isTwin'>): number =>
  (hasShortIds ? FIRST_SHORT_ID : FIRST_ID) + (isTwin ? IDS_BEFORE_TWIN : 0);

/** How a call ended. */
export interface Answer {
  readonly id: number;
  readonly ok: boolean;
  /** Null if there was no response. */
  readonly status: number | null;
  /** What the operation returned, or the body of its Response. */
  readonly body: Json;
  /** Why it is not `ok`, such as `HTTP_409`. */
  readonly error: string | null;
  /** The bytes of each request, without the header that names the instance. */
  readonly requests: readonly string[];
  /** The operation used its `random`. */
  readonly hasChoices: boolean;
  /** The length of each list from which it picked. */
  readonly listLengths?: readonly number[];
  readonly durationMs: number;
}

/** How services refuse a login that has expired or is unknown. 419 and 440 are those of Laravel's and Microsoft's conventions. */
const REFUSALS: readonly (number | null)[] = [401, 403, 419, 440];
export const refusesLogin = (status: number | null): boolean => REFUSALS.includes(status);
export const asksToTryAgain = (status: number | null): boolean => status === 425 || status === 429 || status === 503;

/** Returns the real status of a response that refuses in its body or by a redirect. Its `Answer` has an error status instead. */
const sentStatusIn = (body?: Json): number | null =>
  isObject(body) && typeof body.refusal === 'string' && typeof body.sentStatus === 'number' ? body.sentStatus : null;

export function resultInWords({ status, error, body }: Pick<Answer, 'status' | 'error'> & Partial<Pick<Answer, 'body'>>): string {
  const sent = sentStatusIn(body);
  if (sent !== null) return sent === 0 ? 'no answer' : `status ${sent} with a refusal`;
  return status !== null ? `status ${status}` : error === null || error === 'LC_TIMEOUT' ? 'no answer' : error;
}

export interface Refusal extends Pick<OperationCall, 'operation' | 'instance'> {
  readonly status: Answer['status'];
}

/** The calls of an experiment whose login was refused. */
export function refusalsIn(
  { prefix, calls, probes }: Experiment,
  { prefixAnswers, answers, probeAnswers }: Pick<Outcome, 'prefixAnswers' | 'answers' | 'probeAnswers'>,
): readonly Refusal[] {
  const refusalOf = (call: OperationCall | undefined, { status }: Answer): readonly Refusal[] =>
    call !== undefined && refusesLogin(status) ? [{ operation: call.operation, instance: call.instance, status }] : [];
  const callOf = ({ id }: Answer): OperationCall | undefined => calls.find((call) => call.id === id);
  return [
    ...prefixAnswers.flatMap((answer, i) => refusalOf(prefix[i], answer)),
    ...answers.flatMap((answer) => refusalOf(callOf(answer), answer)),
    ...probeAnswers.flatMap((answer, i) => refusalOf(probes[i], answer)),
  ];
}

export interface OutsideCall extends HostRequest {
  readonly origin: string;
}

export interface Crash {
  readonly service: string;
  readonly error: string;
}

export interface Outcome {
  /** In the order in which the calls ended. A call that was retried has two. */
  readonly answers: readonly Answer[];
  /** The answer to each prefix call. `signatures` has the `resultKeyOf` each step, and `renewals` that of each session renewal. */
  readonly prefixAnswers: readonly (Answer & { readonly signatures: readonly string[]; readonly renewals?: readonly string[] })[];
  readonly probeAnswers: readonly Answer[];
  readonly prefixChanges: readonly Change[];
  /** Present if the rows of an `extrapolation` could not be written, or a whole replay has changed too many rows. */
  readonly lacksMadeRows?: true;
  readonly changes: readonly Change[];
  /** In the order of their arrival, for each host. */
  readonly outsideCalls: readonly OutsideCall[];
  /** The final values of the parts of `state` that stubs wrote more than once. */
  readonly stubState: { readonly [path: string]: Json };
  readonly steps: readonly ServiceStep[];
  /** Null if the schedule has no aim, or its step never came. */
  readonly hit: { readonly step: ServiceStep; readonly request: number } | null;
  /** How long the first call was held. For periodic work: the time until the job started, or the whole wait if there was no job. */
  readonly heldMs: number;
  /** On real processes, after a stall: whether the service waited for the delayed answer, or timed out. */
  readonly stall?: 'resumed' | 'gave-up';
  /** On real processes: the runs of the group's jobs. Present if a job was queued or taken. */
  readonly jobs?: readonly JobRun[];
  /** Present if a job of a queue library was interrupted in this way, and the library did not run it again. */
  readonly lostJob?: 'killed' | 'failed';
  /** Another call could not end while the first was held. */
  readonly wasBlocked: boolean;
  /** On real processes: that call had the same login, and waited for the lock of its session. `possible`: it waited before its first step, for an unknown reason. */
  readonly loginLock?: 'seen' | 'possible' | undefined;
  /** On real processes: files other than logs and caches have changed. No step shows when. */
  readonly hasChangedFiles?: boolean;
  /** On real processes: a call did not end while the pollers were held, so they were released. */
  readonly hasNeededPollers?: true;
  readonly crashes: readonly Crash[];
  /** Present for a schedule of the kind `redelivery`. */
  readonly redelivery?: {
    /** The HTTP requests of the first call to the services. */
    readonly requests: readonly { readonly text: string; readonly status: number | null }[];
    /** The index of the repeated request, and the statuses of the repetition and its retries. Null if nothing was repeated. */
    readonly repeated: { readonly request: number; readonly statuses: readonly (number | null)[] } | null;
  };
  /** With `hasOwnDisks`: the files that the disturbed call has written, and that the other instance lacks. */
  readonly localFiles?: readonly string[];
  /** Present for a schedule of the kind `start`: the number of rows in each table, and the reason if an instance failed to start. */
  readonly started?: { readonly rowCounts: { readonly [table: string]: number }; readonly failure: string | null };
  /** Present in a program with `prepare`. */
  readonly prepared?: {
    /** What `prepare` has left in `state`. */
    readonly texts: readonly string[];
    /** A token or cookie had expired at the end of the last call. */
    readonly hasExpired: boolean;
    /** A refusal may be due to the age of a login, or to a fault. */
    readonly mayBeGone: boolean;
  };
  /** Why each recorded request before the starting state has not replayed, by its name. Each is a whole clause. */
  readonly replayFailures?: { readonly [name: string]: string };
  /** Present if the experiment has a patch. */
  readonly patchReport?: PatchReport;
  /** The date at the start of the group. */
  readonly startMs: number;
  /** From the start of the prefix to the reading of the databases. */
  readonly durationMs: number;
}

/** Whether the step or the request at which the schedule aims never came. */
export function hasMissedAim({ schedule }: Experiment, { hit, redelivery }: Outcome): boolean {
  if ('repetition' in schedule) return redelivery?.repeated === null;
  return ('aim' in schedule || schedule.kind === 'overlap' || (schedule.kind === 'together' && schedule.slowRows !== undefined)) && !hit;
}

/** Whether the experiment replays the whole recording or the services' startup, and so needs newly started processes. */
export const isWholeRun = ({ schedule }: Experiment): boolean => schedule.kind === 'replay' || schedule.kind === 'start';

/** Whether a call is held for a while before anything else runs. The call may then hit a timeout of the service. */
export const hasLead = ({ schedule }: Experiment): boolean => schedule.kind === 'overlap' && schedule.leadMs > 0;

/** A mail as an outside call. Its HTML is left out, because its text and its links say the same. */
export function callOfMail({ from, to, subject, text, links }: Record<'from' | 'to' | 'subject' | 'text' | 'links', Json>): OutsideCall {
  const body = { to, subject, text, links, from };
  return { origin: `smtp://${MAIL}`, method: 'SEND', path: '', headers: {}, body, status: 250, answer: '', lost: false };
}

/** Whether a hold within SQLite has also stopped the other call, because the calls share a thread or a connection. */
export const hasHeldDriver = ({ hit, wasBlocked, steps }: Outcome): boolean =>
  hit !== null &&
  embeddedRunOf(hit.step)?.keepsLock === false &&
  wasBlocked &&
  !steps.some((step) => embeddedRunOf(step) && step.isDuringHold);
