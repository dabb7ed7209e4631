/** Finds periodic work in the requests and timers of an undisturbed run, and decides how long that run has to go on. */
import { getOrCreate } from '../../../../base/core/index.ts';
import type { Life } from '../../runtime/process/life.ts';
import { isOpening } from '../kinds/conditions.ts';
import type { Passage } from '../middlebox.ts';
import type { Place } from '../survey.ts';
import { DAY_MS, JOB_MS, type Job, type JobPlace, type PeriodicWork, type UnreachedWork } from './periodic-work.ts';
import { currentTicks, type Tick, type TimerOrigin, TimerOrigins } from './timer-origins.ts';
import {
  hasDateAfter,
  isPing,
  isStatementOfQueue,
  learnsScheduleFromRedis,
  storesSchedule,
  storesScheduleInSql,
} from './timer-packages.ts';

/** For a timer that has not fired yet, or a scheduler whose jobs have not come. */
const STEPS = 40_000;
/** For timers that have fired, but may do something else later: a poll for rows of a certain age, or a look at the hour. */
const FURTHER_STEPS = 3000;
/** A timer that only runs some JavaScript costs this share of a step that waits for a database. */
const COST_OF_TIMER = 1 / 8;
/** Ordinary rounds meet work that comes more often. */
const SHORTEST_PERIOD_MS = 2000;
/** A scheduler with timers up to this length only looks at the clock. */
const LONGEST_POLL_MS = 60_000;
/** Requests that are this far apart belong to different ticks. */
const TICKS_APART_MS = 20_000;
/** A request that no timer explains, and that pauses for this long, belongs to a scheduled job. Queues poll more often. */
const RARE_MS = 45_000;
/** Locks and retries also have dates, which are nearer. */
const SCHEDULED_AHEAD_MS = 30_000;

interface Sent {
  readonly key: string;
  readonly node: string;
  readonly atMs: number;
  readonly ticks: readonly Tick[];
  answerBytes: number;
}

export interface SurveyProgress {
  readonly nowMs: number;
  readonly steps: number;
}

type FoundWork = Omit<PeriodicWork, 'crashMs'>;

const longestGapMs = (sent: readonly Sent[]): number =>
  sent.reduce((longest, { atMs }, i) => Math.max(longest, atMs - (sent[i - 1]?.atMs ?? atMs)), 0);

const isHousekeeping = ({ ticks }: Sent): boolean => ticks.at(-1)?.origin.role === 'housekeeping';
const hasManyJobs = ({ role }: TimerOrigin): boolean => role === 'queue' || role === 'shared-cron';
/** Its timers do not tell when its job is due. */
const watchesClock = ({ role, longestDelayMs }: TimerOrigin): boolean => role === 'cron' && longestDelayMs <= LONGEST_POLL_MS;

/** A job whose timers tell nothing, and that was seen only once, counts as daily. */
function periodOf(origin: TimerOrigin, sent: readonly Sent[]): number {
  const ticksMs = sent.flatMap(({ ticks }) => ticks.find((tick) => tick.origin.key === origin.key)?.atMs ?? []);
  const isSeenOnce = (ticksMs.at(-1) as number) - (ticksMs[0] as number) < SHORTEST_PERIOD_MS;
  const delayMs = watchesClock(origin) ? (isSeenOnce ? DAY_MS : 0) : origin.longestDelayMs;
  return Math.ceil(Math.min(DAY_MS, Math.max(longestGapMs(sent), delayMs)));
}

function unreachedWorkOf(origin: TimerOrigin, dueMs: number | null, reachedMs: number, limit: 'day' | 'steps'): UnreachedWork {
  const { service, packageName, line } = origin;
  return { service, package: packageName, line, dueMs: dueMs === null ? null : Math.round(dueMs), reachedMs: Math.round(reachedMs), limit };
}

/** Each of `singles` has one request that no timer explains. Those that follow each other closely are taken for one job. */
function joinNeighbours(singles: readonly Job[]): readonly Job[] {
  const sentMsOf = ({ places }: Job): number => (places.at(-1) as JobPlace).sentMs;
  const jobs: Job[] = [];
  for (const single of singles.toSorted((a, b) => sentMsOf(a) - sentMsOf(b))) {
    const last = jobs.at(-1);
    if (last === undefined || sentMsOf(single) - sentMsOf(last) >= TICKS_APART_MS) {
      jobs.push(single);
      continue;
    }
    const { tickMs } = last.places[0] as JobPlace;
    const places = [...last.places, ...single.places.map((place) => ({ ...place, tickMs }))];
    jobs[jobs.length - 1] = { ...last, places, periodMs: Math.max(last.periodMs, single.periodMs) };
  }
  return jobs;
}

function append<K, V>(lists: Map<K, V[]>, key: K, value: V): void {
  getOrCreate(lists, key, () => []).push(value);
}

export class JobSurvey {
  readonly #origins = new TimerOrigins();
  readonly #sent: Sent[] = [];
  readonly #latest = new Map<string, Sent>();
  /** For each origin's key, the first and the latest tick that sent something. */
  readonly #sendingTicks = new Map<string, readonly [number, number]>();
  /** The keys of the origins with a long timer pending after the operations, or any at the end. The others were only pauses within some work. */
  readonly #standing = new Set<string>();
  #hasScheduleInRedis = false;
  #hasScheduleInSql = false;
  /** When the operations were over. */
  #idleFrom: (SurveyProgress & { readonly firings: number }) | null = null;
  #awaited: readonly TimerOrigin[] = [];
  /** A job that the survey has waited for may go on until then. */
  #jobEndMs = 0;

  watch(life: Life, service: string): void {
    this.#origins.watch(life, service);
  }

  receivedFromRedis(life: Life, data: Buffer): void {
    this.#hasScheduleInRedis ||= hasDateAfter(data, life.dateMs + SCHEDULED_AHEAD_MS);
  }

  /** `key` is that of the request's place. */
  add(key: string, node: string, { request, moment, answerBytes }: Passage, atMs: number): void {
    if (isOpening(request) || isPing(request.statement)) return;
    const latest = this.#latest.get(`${node} ${key}`);
    if (moment === 'after' && latest !== undefined) latest.answerBytes = Math.max(latest.answerBytes, answerBytes);
    if (moment !== 'before') return;
    this.#hasScheduleInSql ||= storesSchedule(request.statement);
    const ticks = currentTicks();
    const sent = { key, node, atMs, ticks, answerBytes: 0 };
    this.#sent.push(sent);
    this.#latest.set(`${node} ${key}`, sent);
    for (const tick of ticks)
      this.#sendingTicks.set(tick.origin.key, [this.#sendingTicks.get(tick.origin.key)?.[0] ?? tick.atMs, tick.atMs]);
  }

  /** Call it when the operations are over, and from then on at intervals. */
  goesOn(progress: SurveyProgress): boolean {
    const { nowMs } = progress;
    this.#idleFrom ??= { ...progress, firings: this.#firings };
    const pending = this.#pending();
    for (const { key, longestDelayMs } of pending) if (longestDelayMs >= TICKS_APART_MS) this.#standing.add(key);
    const cost = this.#costOf(progress);
    const inReach = pending.filter(({ dueMs }) => dueMs <= this.#endMs && nowMs < this.#endMs);
    if (this.#awaited.some((origin) => !this.#isAwaited(origin))) this.#jobEndMs = nowMs + JOB_MS;
    this.#awaited = inReach.filter((origin) => this.#isAwaited(origin) && this.#canAfford(origin, progress));
    if (this.#awaited.length > 0) return true;
    const lastSentMs = this.#sent.findLast((sent) => sent.ticks.length > 0 && !isHousekeeping(sent))?.atMs ?? 0;
    if (nowMs < Math.min(this.#jobEndMs, lastSentMs + TICKS_APART_MS) && cost < STEPS) return true;
    return cost < FURTHER_STEPS && inReach.some((origin) => this.#mayDoMore(origin));
  }

  get #endMs(): number {
    return (this.#idleFrom?.nowMs ?? 0) + DAY_MS;
  }

  get #firings(): number {
    return this.#origins.all.reduce((sum, { firings }) => sum + firings, 0);
  }

  /** The steps since the operations. */
  #costOf({ steps }: SurveyProgress): number {
    const { steps: stepsBefore = steps, firings = this.#firings } = this.#idleFrom ?? {};
    return Math.max(0, steps - stepsBefore - (1 - COST_OF_TIMER) * (this.#firings - firings));
  }

  #stepsPerMs(progress: SurveyProgress): number {
    return this.#costOf(progress) / Math.max(1, progress.nowMs - (this.#idleFrom?.nowMs ?? 0));
  }

  /** Gives a timer up as soon as it is clear that the budget ends before it is due. */
  #canAfford({ role, dueMs, packageName }: TimerOrigin, progress: SurveyProgress): boolean {
    const cost = this.#costOf(progress);
    const isLikelyJob = role !== 'library' && (this.#hasScheduleInSql || !storesScheduleInSql(packageName));
    return cost < FURTHER_STEPS || (isLikelyJob && cost + this.#stepsPerMs(progress) * (dueMs - progress.nowMs) < STEPS);
  }

  #pending(): readonly TimerOrigin[] {
    return this.#origins.all.filter(
      ({ dueMs, role, packageName }) =>
        Number.isFinite(dueMs) && role !== 'housekeeping' && (this.#hasScheduleInRedis || !learnsScheduleFromRedis(packageName)),
    );
  }

  /** Whether the work behind a pending timer has yet to show itself, or its period. */
  #isAwaited(origin: TimerOrigin): boolean {
    if (hasManyJobs(origin)) return true;
    const [firstMs, latestMs] = this.#sendingTicks.get(origin.key) ?? [0, 0];
    return watchesClock(origin) ? latestMs - firstMs < TICKS_APART_MS : origin.firings === 0;
  }

  /** A timer that has fired often without sending anything only sweeps a cache or the like. */
  #mayDoMore({ role, key, longestDelayMs }: TimerOrigin): boolean {
    return role === 'cron' || (role === 'own' && (this.#sendingTicks.has(key) || longestDelayMs >= TICKS_APART_MS));
  }

  /** `places` are those of the whole run, and `ordinary` the keys of those that were seen before the operations were over. */
  result(progress: SurveyProgress, places: readonly Place[], ordinary: ReadonlySet<string>, earliestTickMs: number): FoundWork {
    for (const { key } of this.#pending()) this.#standing.add(key);
    const byKey = new Map(places.map((place) => [place.key, place]));
    const [byTimer, others] = [new Map<string, Sent[]>(), new Map<string, Sent[]>()];
    for (const sent of this.#sent) {
      const tick = this.#tickOf(sent);
      if (tick !== undefined) append(byTimer, tick.origin.key, sent);
      else if (!isHousekeeping(sent) && !isStatementOfQueue(byKey.get(sent.key)?.request.statement ?? '')) append(others, sent.key, sent);
    }
    const stepsPerMs = this.#stepsPerMs(progress);
    const notReached = [...this.#notReached(progress.nowMs)];
    const jobs: Job[] = [];
    for (const sent of byTimer.values()) {
      const { origin } = this.#tickOf(sent[0] as Sent) as Tick;
      const own = this.#placesOf(sent, byKey, earliestTickMs);
      const periodMs = periodOf(origin, sent);
      if (!own.some(({ key }) => periodMs >= SHORTEST_PERIOD_MS || !ordinary.has(key))) continue;
      const isLastTick = stepsPerMs * periodMs > STEPS;
      if (isLastTick) notReached.push(unreachedWorkOf(origin, (own[0] as JobPlace).tickMs + periodMs, progress.nowMs, 'steps'));
      jobs.push({ places: own, periodMs: isLastTick ? 0 : periodMs, isLastTick });
    }
    const scheduled: Job[] = [];
    for (const [key, sent] of others) {
      const gapMs = Math.ceil(longestGapMs(sent));
      const own = this.#placesOf(sent, byKey, this.#endMs - DAY_MS);
      const isRare = gapMs >= RARE_MS;
      if (own.length > 0 && (isRare || !ordinary.has(key)))
        scheduled.push({ places: own, periodMs: isRare ? gapMs : 0, isLastTick: false });
    }
    return { jobs: [...jobs, ...joinNeighbours(scheduled)], notReached, stepsPerMs };
  }

  /** The tick of a job to which a request belongs. A queue runs all its jobs from the same timers, so these tell nothing. */
  #tickOf({ ticks }: Sent): Tick | undefined {
    return ticks.find(({ origin: { key, role } }) => this.#standing.has(key) && role !== 'queue' && role !== 'housekeeping');
  }

  /** Of a poll, it takes the first tick that found something. */
  #placesOf(all: readonly Sent[], places: ReadonlyMap<string, Place>, earliestTickMs: number): readonly JobPlace[] {
    const byKey = new Map<string, Sent[]>();
    const tickMsOf = (sent: Sent): number => this.#tickOf(sent)?.atMs ?? sent.atMs;
    for (const sent of all) if (tickMsOf(sent) >= earliestTickMs) append(byKey, sent.key, sent);
    return [...byKey]
      .map(([key, sent]): JobPlace => {
        const place = places.get(key) as Place;
        const withLongAnswer = sent.find(({ answerBytes }) => answerBytes >= place.longAnswerBytes);
        const first = withLongAnswer ?? (sent[0] as Sent);
        return {
          ...place,
          node: first.node,
          isOfStart: false,
          longAnswerBytes: withLongAnswer === undefined ? 0 : place.longAnswerBytes,
          tickMs: Math.floor(tickMsOf(first)),
          sentMs: Math.ceil(first.atMs),
        };
      })
      .sort((a, b) => a.sentMs - b.sentMs);
  }

  #notReached(reachedMs: number): Iterable<UnreachedWork> {
    const works = new Map<string, UnreachedWork>();
    for (const origin of this.#pending().filter((each) => this.#isAwaited(each))) {
      const { service, packageName, key, dueMs, firings } = origin;
      const limit = reachedMs >= this.#endMs || dueMs > this.#endMs ? 'day' : 'steps';
      const hasRun = hasManyJobs(origin) ? firings > 0 && limit === 'day' : this.#sendingTicks.has(key) && firings > 0;
      const isDueKnown = !watchesClock(origin) && !(hasManyJobs(origin) && (firings > 0 || origin.role === 'queue'));
      const name = hasManyJobs(origin) ? `${service} ${packageName}` : key;
      if (!hasRun && !works.has(name)) works.set(name, unreachedWorkOf(origin, isDueKnown ? dueMs : null, reachedMs, limit));
    }
    return works.values();
  }
}
