/**
 * Waiting for the services. Only time in which nothing computes counts towards a limit, so a slow or busy machine changes no schedule.
 * The services are at rest when no statement is open, no thread runs, and nothing but routine has been sent for a moment.
 * Within an experiment, the time in which they sleep is skipped.
 */

import { setImmediate as nextTurn } from 'node:timers/promises';
import { isEmbedded } from '../../stores/index.ts';
import { LONGEST_POLL_PAUSE_MS } from '../network/routine.ts';
import type { Link } from '../network/tap.ts';
import type { DatabaseName } from '../program.ts';
import { type Coarseness, Pace } from '../time/pace.ts';
import { receivePendingData } from '../time/skipped-clock.ts';
import type { Deployment } from './deployment.ts';

/** Without the fence the threads cannot be seen, so only a longer silence shows rest. */
export const QUIET_MS = { fenced: 2, open: 25 };
/** Rest is not waited for any longer. */
const LONGEST_UNREST_MS = 20_000;
/** The most by which computing can delay a limit. */
const LONGEST_DELAY_MS = 60_000;
const LONGEST_TICK_MS = 20;
/** A statement that has been running for this long is assumed to wait for a lock or a timer, and not for a disk. */
const SHORTEST_SLEEPING_STATEMENT_MS = 20;
/** A wait for an event skips time after this much silence, in steps of at most a second. */
const SILENCE_BEFORE_SKIP_MS = 60;
/** A coarse wait is cut off after this much real time. */
const LONGEST_COARSE_WAIT_MS = 45_000;
/** A `by-minute` wait switches to `coarse` after this much real time. */
const LONGEST_WAIT_BY_MINUTE_MS = LONGEST_COARSE_WAIT_MS / 3;

export function abortable<T>(promise: Promise<T>, signal: AbortSignal): Promise<T> {
  return new Promise((resolve, reject) => {
    const abort = (): void => reject(signal.reason);
    if (signal.aborted) abort();
    signal.addEventListener('abort', abort);
    promise.then(resolve, reject).finally(() => signal.removeEventListener('abort', abort));
  });
}

export class Waiting {
  readonly quietMs: number;
  /** How often the services have not come to rest. */
  restlessCount = 0;
  /** False between experiments, when the date must not run ahead. */
  skipsTime = false;
  /** If time turns out not to be skippable, a wait is cut off when more than this is left. */
  longestRealMs = Number.POSITIVE_INFINITY;
  /** How often a wait was cut off because time could not be skipped. */
  cutOffCount = 0;
  readonly #deployment: Deployment;
  readonly #signal: AbortSignal;
  /** Threads that were never seen to pause, such as those that spin while they wait for work. */
  readonly #spinning = new Set<string>();
  #wakeUp = (): void => undefined;

  constructor(deployment: Deployment, isFenced: boolean, signal: AbortSignal) {
    this.#deployment = deployment;
    this.#signal = signal;
    this.quietMs = QUIET_MS[isFenced ? 'fenced' : 'open'];
  }

  /** Something has happened that `until` may wait for. */
  changed(): void {
    this.#wakeUp();
  }

  /** Resolves with the time that has passed, as far as this process was awake to watch it. */
  async #tick(ms: number): Promise<number> {
    const startMs = performance.now();
    await new Promise<void>((resolve) => {
      const timer = setTimeout(resolve, ms);
      this.#wakeUp = () => {
        clearTimeout(timer);
        resolve();
      };
    });
    this.#signal.throwIfAborted();
    return Math.min(performance.now() - startMs, ms + 0.5);
  }

  /** Waits for `ms`, without waiting for the services to become idle. */
  async pause(ms = 1): Promise<void> {
    const endMs = performance.now() + ms;
    for (let leftMs = ms; leftMs > 0; leftMs = endMs - performance.now()) await this.#tick(leftMs);
  }

  get #maySkip(): boolean {
    return this.skipsTime && this.#deployment.clock.obstacle === null;
  }

  /** Advances the clock by one step, unless a service is waiting for Lightcone. Resolves with the time elapsed on the services' clock. */
  async #skip(mostMs: number, grainMs: number): Promise<number> {
    const { tap, clock, servers } = this.#deployment;
    const { nowMs } = clock;
    const sleepsInStore = ({ peer, isDelayed, askedMs }: Link): boolean =>
      (isEmbedded(peer) || servers.has(peer as DatabaseName)) && !isDelayed && performance.now() - askedMs > SHORTEST_SLEEPING_STATEMENT_MS;
    if (tap.incompleteCallCount > 0 || !tap.awaitingLinks.every(sleepsInStore)) await this.#tick(1);
    else await clock.step(mostMs, grainMs).finally(() => this.#signal.throwIfAborted());
    await receivePendingData();
    return clock.nowMs - nowMs;
  }

  #busyThreads(): readonly string[] {
    const all = this.#deployment.instances.flatMap(
      ({ id, machine }) => machine.view?.busyThreads().map((thread) => `${id} ${thread}`) ?? [],
    );
    return all.filter((thread) => !this.#spinning.has(thread));
  }

  get isComputing(): boolean {
    return this.#busyThreads().length > 0;
  }

  /** Whether all open statements wait for locks. */
  async #waitsForLocks(): Promise<boolean> {
    const { tap, servers, sqlite } = this.#deployment;
    const [links, { activity }] = [tap.awaitingLinks, tap.routine];
    const peers = new Set(links.map(({ peer }) => peer as DatabaseName));
    const counts = await Promise.all([...peers].map((peer) => servers.get(peer)?.countLockWaits() ?? 0));
    const replicas = new Set(links.flatMap(({ peer, awaitReplica }) => (awaitReplica && servers.get(peer as DatabaseName)?.replica) ?? []));
    for (const replica of replicas) counts.push(await replica.countWaits());
    const running = [...sqlite.proxies].flatMap((proxy) => (proxy.isRunning ? { proxy, count: proxy.messageCount } : []));
    if (running.length > 0 && !this.isComputing) {
      // A thread also sleeps once it has reported the end of its statement, so its messages have to be read first.
      await nextTurn().then(nextTurn);
      counts.push(running.filter(({ proxy, count }) => proxy.messageCount === count).length);
    }
    return (
      counts.reduce((a, b) => a + b, 0) >= links.length && tap.routine.activity === activity && links.every(({ isAwaiting }) => isAwaiting)
    );
  }

  /** Resolves with false if the time is up first. While a step is held, a request that waits for a lock ends the wait early. */
  async until(condition: () => boolean, limitMs = Number.POSITIVE_INFINITY, skipsAtOnce = false): Promise<boolean> {
    const { tap, replication } = this.#deployment;
    const endMs = performance.now() + limitMs + LONGEST_DELAY_MS;
    const isEndless = limitMs === Number.POSITIVE_INFINITY;
    for (let idleMs = 0, silentMs = 0, lockedTicks = 0; !condition(); ) {
      if (idleMs >= limitMs || performance.now() > endMs) return false;
      const [{ activity }, pollCount] = [tap.routine, replication?.pollCount];
      // With no request in flight, an unlimited wait is waiting for the operation's own code, which runs in real time.
      const maySkip = this.#maySkip && (!isEndless || this.#deployment.instances.some(({ serving }) => serving.size > 0));
      const passedMs =
        maySkip && (silentMs >= SILENCE_BEFORE_SKIP_MS || skipsAtOnce) && tap.awaitingLinks.length === 0
          ? await this.#skip(Math.min(1000, limitMs - idleMs), LONGEST_TICK_MS)
          : await this.#tick(isEndless ? SILENCE_BEFORE_SKIP_MS : Math.min(LONGEST_TICK_MS, 1 + idleMs / 4));
      const hasProgress = (isEndless && !maySkip) || condition() || tap.routine.activity !== activity;
      const isActive = hasProgress || this.isComputing;
      // Once time is being skipped, CPU use by polls and timers does not reset `silentMs`.
      silentMs = hasProgress || (isActive && silentMs < SILENCE_BEFORE_SKIP_MS) ? 0 : silentMs + passedMs;
      // A request that polls a lagging replica is waiting, however busy it looks.
      const isPolling = replication?.pollCount !== pollCount;
      if (isPolling) idleMs += passedMs;
      if (isActive || isEndless || isPolling) continue;
      const isLocked = tap.awaitingLinks.length > 0 && (await this.#waitsForLocks());
      if (isLocked || tap.awaitingLinks.length === 0) idleMs += passedMs;
      // A poller may wait for a lock too, and a request may for a moment wait for one of a poller.
      lockedTicks =
        isLocked && tap.control.heldCount > 0 && tap.awaitingLinks.every(({ isForRequest }) => isForRequest) ? lockedTicks + 1 : 0;
      if (lockedTicks > Number(!tap.routine.isEmpty)) return condition();
    }
    return true;
  }

  async rest(): Promise<void> {
    const [{ tap }, { quietMs }] = [this.#deployment, this];
    const endMs = performance.now() + quietMs + LONGEST_UNREST_MS;
    let alwaysBusy: readonly string[] | null = null;
    for (let idleMs = 0, segments = -1; idleMs < quietMs; ) {
      const { activity } = tap.routine;
      const passedMs = await this.#tick(1);
      const busy = this.#busyThreads();
      alwaysBusy = (alwaysBusy ?? busy).filter((thread) => busy.includes(thread));
      const isAwaiting = tap.awaitingLinks.length > 0 && !(tap.control.heldCount > 0 && (await this.#waitsForLocks()));
      const isActive = busy.length > 0 || isAwaiting || tap.routine.activity !== activity;
      // In a handshake or a dialogue of SMTP, the service waits for Lightcone each time that Lightcone looks.
      const earlierSegments = segments;
      segments = isActive ? -1 : this.#deployment.countOfTcp('OutSegs');
      idleMs = isActive ? 0 : (segments === earlierSegments ? idleMs : 0) + Math.min(quietMs - 1, Math.max(1, passedMs));
      if (performance.now() < endMs) continue;
      this.restlessCount += Number(!tap.isStarting);
      for (const thread of alwaysBusy) this.#spinning.add(thread);
      return;
    }
  }

  async learnPolls(): Promise<void> {
    const { tap } = this.#deployment;
    tap.routine.isLearning = true;
    await this.sleep(LONGEST_POLL_PAUSE_MS / 2);
    tap.learnBlockingPolls();
    // If no poll has been seen yet, wait longer: some workers poll only every five seconds.
    if (tap.routine.learnt.blockingPolls.size === 0) await this.sleep(LONGEST_POLL_PAUSE_MS / 2, () => !tap.routine.isEmpty);
    tap.routine.isLearning = false;
  }

  /** Waits for rest, and until the pollers have taken the jobs that were queued. */
  async drain(): Promise<void> {
    const { tap } = this.#deployment;
    await this.sleep(2 * tap.routine.longestPauseMs, () => !tap.hasDuePolls);
  }

  /** Lets the time pass, and then waits for rest. Resolves with true if `isOver` has ended that early. */
  async sleep(ms: number, isOver?: () => boolean, coarseness: Coarseness = 'fine'): Promise<boolean> {
    const { clock, tap } = this.#deployment;
    const [startMs, realStartMs, pace] = [clock.nowMs, performance.now(), new Pace(coarseness, (step) => tap.routine.isPlainPoll(step))];
    const tickMs = isOver === undefined ? 10 * LONGEST_TICK_MS : LONGEST_TICK_MS / 4;
    for (let leftMs = ms - this.quietMs, steppedMs = realStartMs; leftMs > 0; leftMs = startMs + ms - this.quietMs - clock.nowMs) {
      if (isOver?.() === true) await this.rest();
      if (isOver?.() === true) return true;
      if (coarseness !== 'fine' && performance.now() - realStartMs > LONGEST_COARSE_WAIT_MS) break;
      if (performance.now() - realStartMs > LONGEST_WAIT_BY_MINUTE_MS) pace.stopSeeingEachMinute();
      if (this.#maySkip && leftMs > 2) {
        const { mostMs, grainMs } = pace.next(tap.control.steps, clock.nowMs - startMs, clock.dateMs);
        const { leadMs } = clock;
        await this.#skip(Math.min(leftMs, mostMs), grainMs);
        if (clock.leadMs > leadMs) steppedMs = performance.now();
        else if (performance.now() - steppedMs > LONGEST_UNREST_MS && leftMs > this.longestRealMs)
          clock.obstacle ??= `the services were never all idle at the same time within ${LONGEST_UNREST_MS / 1000} s`;
      } else if (leftMs > this.longestRealMs) {
        this.cutOffCount++;
        break;
      } else await this.#tick(Math.max(1, Math.min(tickMs, leftMs)));
    }
    await this.rest();
    return false;
  }
}
