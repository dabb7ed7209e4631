/**
 * Restarts the processes of a program that end, and replaces them in a deployment, as Kubernetes does. It also judges an end.
 * Once there has been a fault, a process may exit. An uncaught error is a violation, unless the process was started while
 * something that it needs was away: then it only fails fast.
 */

import type { EventEmitter } from 'node:events';
import { constants } from 'node:os';
import type { InvariantViolation, NodeId } from '../../../base/core/index.ts';
import type { FaultControls } from '../../../simulator/index.ts';
import type { Supervision } from '../faults/effect-context.ts';
import { isWorker, listensSinceUs } from '../runtime/children/cluster.ts';
import { hostOf } from '../runtime/network/tcp-handle.ts';
import type { Life, UncaughtError } from '../runtime/process/life.ts';
import { processTableOf } from '../runtime/process/process-table.ts';
import { createViolation, programEnded } from './violations.ts';

const SECOND_US = 1_000_000;
/** The default of `terminationGracePeriodSeconds`. */
const GRACE_US = 30 * SECOND_US;
/** The kubelet restarts at once, and then backs off from ten seconds to five minutes. */
const BACKOFF_SECONDS = [0.1, 10, 20, 40, 80, 160, 300];
const BACKOFF_SECONDS_AFTER_HEAL = [1, 2, 4, 8, 16, 30];
/** A process may still be connecting and migrating for this long after it is up. */
const START_US = SECOND_US;
/** A process that has been up for this long has started successfully. */
const STABLE_US = 10 * SECOND_US;
/** TCP can take this long to notice that a peer is back. */
const AFTERMATH_US = 130 * SECOND_US;
const LONGEST_PROOF_US = 60 * SECOND_US;
/** The listener of an uncaught error may take this long to shut its process down. */
const HANDLER_US = 60 * SECOND_US;
/** How clients word that their server is away. */
const CONNECTION_ERROR = /connect|ECONN|EPIPE|socket|time(d ?)?out|terminat|fetch failed|starting up/i;

/** The time after the heal by which all instances have to be up. It outlasts a lease of five minutes. */
export const RECOVERY_MS = 330_000;

interface Process {
  readonly life: Life;
  readonly isFirst: boolean;
  /** When its start is over. Infinity: it is not up yet. */
  startedUs: number;
  /** Something that it needs was away during its start. */
  hasHadTroubledStart: boolean;
  /** Something that it needs was away during its life. */
  hasHadTrouble: boolean;
  readonly startUs: number;
  /** It follows one that ended by itself, and counts as recovered once it has been up for this long. */
  readonly stableAfterUs: number;
  isTerminating: boolean;
  /** The latest of its cluster's workers that has failed, and until when the next may still do the same. */
  lastWorkerExit?: { readonly life: Life; readonly untilUs: number };
}

interface Supervised {
  process: Process;
  /** How often it has ended by itself since the heal, or since it last ran well. */
  exits: number;
  lastExit: string | null;
  nextStableAfterUs: number;
  wasUp: boolean;
  readonly whenUp: (() => void)[];
}

/** A service of which an instance, or a worker of its cluster, is not up. */
export interface Outage {
  readonly service: string;
  readonly isOfWorker?: boolean;
  readonly why: string;
}

export interface SupervisorOptions {
  serviceOf(id: NodeId): string;
  /** Whether the program allows an uncaught error with this text. */
  allows(id: NodeId, error: string): boolean;
  /** Is told of an end that is not allowed. True: the process is restarted all the same, and the run goes on. */
  survives?(crash: InvariantViolation, isOfWorker: boolean): boolean;
  /** When the first start of all instances is over. */
  readonly firstStartUs: number;
  /** Is told of each restart, for the report. */
  restarted(): void;
}

/** The uncaught error that has ended a process, by itself or through its listener. Null: the process chose to end. */
function errorThatEnded({ life, isTerminating }: Process): UncaughtError | null {
  const { uncaught, exitCause, nowUs } = life;
  if (uncaught?.wasFatal === true) return uncaught;
  // A listener that closes the server exits in the context of the last request.
  const error = exitCause ?? (!isTerminating && hostOf(life).hasStoppedListening ? uncaught : null);
  return error !== null && nowUs - error.atUs < HANDLER_US ? error : null;
}

const describeExit = ({ ended, uncaught, lastPrinted }: Life): string =>
  `${ended}${uncaught?.wasFatal === true || lastPrinted === '' ? '' : `. It printed: ${lastPrinted.split('\n', 1)[0]}`}`;

export class Supervisor implements Supervision {
  hasHadFault = false;
  /** The number of times that a process has ended by itself. */
  exits = 0;
  readonly #controls: FaultControls;
  readonly #options: SupervisorOptions;
  readonly #instances = new Map<NodeId, Supervised>();
  /** Each starts a process that waits for the end of its backoff. */
  readonly #waiting = new Set<() => void>();
  /** When each process ended that nobody had asked to. */
  readonly #ownExitsUs = new WeakMap<Life, number>();
  /** When something was away, or a connection was lost to a fault. */
  readonly #troubleSpans: { readonly fromUs: number; toUs: number }[] = [];
  #troubles = 0;
  #lastTroubleUs = Number.NEGATIVE_INFINITY;
  #isHealed = false;

  constructor(controls: FaultControls, options: SupervisorOptions) {
    this.#controls = controls;
    this.#options = options;
  }

  // What the run reports.

  starts(id: NodeId, life: Life): void {
    const known = this.#instances.get(id);
    const process: Process = {
      life,
      isFirst: known === undefined,
      startedUs: Number.POSITIVE_INFINITY,
      hasHadTroubledStart: this.#troubles > 0,
      hasHadTrouble: this.#troubles > 0,
      stableAfterUs: known?.nextStableAfterUs ?? 0,
      startUs: this.#controls.nowUs,
      isTerminating: false,
    };
    processTableOf(life).listeners.push({
      ended: (child) => this.#childEnded(id, process, child),
    });
    if (known === undefined) this.#instances.set(id, { process, exits: 0, lastExit: null, nextStableAfterUs: 0, wasUp: false, whenUp: [] });
    else Object.assign(known, { process, nextStableAfterUs: 0 });
  }

  isUp(id: NodeId): void {
    const instance = this.#instance(id);
    const { nowUs } = this.#controls;
    instance.process.startedUs = instance.process.isFirst ? Math.max(nowUs, this.#options.firstStartUs) : nowUs + START_US;
    instance.wasUp = true;
    for (const next of instance.whenUp.splice(0)) this.#controls.after(0, next);
  }

  /** Something that processes may need is away, until the returned function is called. */
  beginTrouble(): () => void {
    this.hasHadFault = true;
    for (const id of this.#instances.keys()) this.#noteTrouble(id);
    this.#troubles++;
    const span = { fromUs: this.#controls.nowUs, toUs: Number.POSITIVE_INFINITY };
    this.#troubleSpans.push(span);
    return () => {
      span.toUs = this.#controls.nowUs;
      this.#lastTroubleUs = this.#controls.nowUs;
      // To sit out a long backoff would only keep the next operations from testing anything.
      if (--this.#troubles === 0) for (const start of this.#waiting) this.#controls.after(SECOND_US, start);
    };
  }

  lostConnection(id: NodeId): void {
    if (!this.hasHadFault) return;
    this.#noteTrouble(id);
    this.#lastTroubleUs = this.#controls.nowUs;
    this.#troubleSpans.push({ fromUs: this.#lastTroubleUs, toUs: this.#lastTroubleUs });
  }

  #noteTrouble(id: NodeId): void {
    const { process } = this.#instance(id);
    const { nowUs } = this.#controls;
    process.hasHadTrouble = true;
    if (nowUs < process.startedUs) process.hasHadTroubledStart = true;
    else if (this.#troubles === 0 && nowUs - Math.max(process.startedUs, this.#lastTroubleUs) > STABLE_US)
      process.hasHadTroubledStart = false;
  }

  healed(): void {
    this.#isHealed = true;
    for (const instance of this.#instances.values()) instance.exits = 0;
  }

  // Ends.

  /** Whether a process that has nothing left to do is started again. If not, it was a job that is done. */
  restartsIdle(id: NodeId): boolean {
    const { process } = this.#instance(id);
    return process.isTerminating || process.hasHadTrouble;
  }

  /** Takes the end of a process for that of a job, if it has exited with 0 and undisturbed. */
  finishes(id: NodeId): boolean {
    const instance = this.#instance(id);
    if (instance.process.life.exitCode !== 0 || this.restartsIdle(id) || errorThatEnded(instance.process) !== null) return false;
    instance.lastExit = null;
    this.isUp(id);
    return true;
  }

  /** The process has ended by itself. Throws an InvariantViolation unless that is allowed. */
  ended(id: NodeId): void {
    const instance = this.#instance(id);
    const { life, isTerminating, startedUs, startUs, isFirst } = instance.process;
    this.#judgeEnd(id, instance.process);
    if (isTerminating) return this.#restart(id, `${life.name} has ended after SIGTERM`, BACKOFF_SECONDS[0] as number);
    if (this.#controls.nowUs - startedUs > AFTERMATH_US) instance.exits = 0;
    const backoff = this.#isHealed ? BACKOFF_SECONDS_AFTER_HEAL : BACKOFF_SECONDS;
    const seconds = backoff[Math.min(instance.exits++, backoff.length - 1)] as number;
    instance.lastExit = describeExit(life);
    // The next process has to outlive this one, or a slow loop of crashes would pass.
    instance.nextStableAfterUs = STABLE_US + (isFirst ? 0 : Math.min(LONGEST_PROOF_US, this.#controls.nowUs - startUs));
    this.exits++;
    this.#ownExitsUs.set(life, this.#controls.nowUs);
    this.#options.restarted();
    this.#restart(id, `${life.name} has ended (${life.ended}), and waits for its restart`, seconds);
  }

  /**
   * The workers of a cluster serve as the main process does, so their crashes are judged alike. The end of any other child is a result
   * for its parent to handle, as is a worker that exits with 0 or gets a signal.
   */
  #childEnded(id: NodeId, main: Process, life: Life): void {
    if (!isWorker(life) || life.signal !== null || (life.exitCode === 0 && life.exitCause === null)) return;
    const { nowUs } = this.#controls;
    const startUs = nowUs - (life.nowUs - life.startUs);
    const listeningUs = listensSinceUs(life);
    // A worker for background jobs never listens.
    const startedUs = startUs + (listeningUs === null ? LONGEST_PROOF_US : listeningUs - life.startUs + START_US);
    const hasHadTroubledStart = this.#troubleSpans.some(({ fromUs, toUs }) => startUs <= toUs && fromUs <= startedUs);
    // The next worker has to outlive this one, as the next main process has to.
    main.lastWorkerExit = { life, untilUs: nowUs + STABLE_US + Math.min(LONGEST_PROOF_US, nowUs - startUs) };
    this.#judgeEnd(id, { ...main, life, hasHadTroubledStart });
    this.exits++;
  }

  #judgeEnd(id: NodeId, process: Process): void {
    const { life } = process;
    const error = errorThatEnded(process);
    if (error === null ? this.hasHadFault : this.#failsFast(process, error) || this.#options.allows(id, error.text)) return;
    const note = error?.wasFatal === false ? ' (its handler of uncaught errors then ended it)' : '';
    const crash = programEnded(life.name, this.#options.serviceOf(id), error?.text ?? String(life.ended), note);
    if (this.#options.survives?.(crash, life.parent !== null) !== true) throw crash;
    // To the other processes, a crash is a fault.
    this.hasHadFault = true;
  }

  #failsFast({ hasHadTroubledStart }: Process, { text, atUs }: UncaughtError): boolean {
    const limitUs = CONNECTION_ERROR.test(text) ? AFTERMATH_US : STABLE_US;
    return hasHadTroubledStart && (this.#troubles > 0 || atUs - this.#lastTroubleUs < limitUs);
  }

  #restart(id: NodeId, what: string, seconds: number): void {
    const { process } = this.#instance(id);
    const controls = this.#controls;
    controls.after(0, () => {
      if (!this.#runs(id, process)) return;
      const end = controls.begin({ fault: 'kill', node: process.life.name }, what);
      const start = (): void => {
        if (this.#waiting.delete(start)) end();
      };
      this.#waiting.add(start);
      controls.after(seconds * SECOND_US, start);
    });
  }

  /** Sends SIGTERM, and SIGKILL after the grace period. Calls `next` when the new process is up. False: no process ran. */
  replace(id: NodeId, next: () => void): boolean {
    const instance = this.#instance(id);
    const { process } = instance;
    const { life } = process;
    if (!this.#runs(id, process) || life.ended !== null || process.isTerminating) return false;
    process.isTerminating = true;
    instance.whenUp.push(next);
    life.schedule(0, () => {
      const events: EventEmitter = globalThis.process;
      if (!events.emit('SIGTERM', 'SIGTERM', constants.signals.SIGTERM)) life.exits('it has no handler for SIGTERM', null);
    });
    this.#controls.wake(id);
    this.#controls.after(GRACE_US, () => {
      if (this.#runs(id, process)) this.#restart(id, `${life.name} gets SIGKILL, ${GRACE_US / SECOND_US} s after SIGTERM`, 0.1);
    });
    return true;
  }

  // Questions.

  /** Something that processes may need is away. */
  get hasTrouble(): boolean {
    return this.#troubles > 0;
  }

  get haveAllBeenUp(): boolean {
    return [...this.#instances.values()].every(({ wasUp }) => wasUp);
  }

  /** The result tells whether a later process of the instance than the current one is up. */
  awaitNextStart(id: NodeId): () => boolean {
    const instance = this.#instance(id);
    const { process } = instance;
    return () => instance.process !== process && instance.process.startedUs !== Number.POSITIVE_INFINITY;
  }

  /** Undefined unless the process has ended by itself, and was restarted. */
  ownExitUs(life: Life): number | undefined {
    return this.#ownExitsUs.get(life);
  }

  /** The latest worker of the instance's cluster that has failed. */
  failedWorkerOf(id: NodeId): Life | undefined {
    return this.#instances.get(id)?.process.lastWorkerExit?.life;
  }

  isStarting(id: NodeId): boolean {
    return this.#controls.nowUs < (this.#instances.get(id)?.process.startedUs ?? Number.POSITIVE_INFINITY);
  }

  isRunning(id: NodeId): boolean {
    return this.#controls.isUp(id) && this.#instances.get(id)?.process.life.ended === null;
  }

  /** An instance that has ended by itself and has not run well since, although nothing is away; or null. */
  keepsEnding(): Outage | null {
    if (this.#troubles > 0) return null;
    for (const [id, { process, lastExit }] of this.#instances) {
      const service = this.#options.serviceOf(id);
      const isStable =
        process.stableAfterUs === 0 || !this.#controls.isUp(id) || this.#controls.nowUs - process.startedUs > process.stableAfterUs;
      if (lastExit !== null && !process.isTerminating && (process.life.ended !== null || !isStable))
        return { service, why: `${process.life.name} ends after each restart: ${lastExit}` };
      const { lastWorkerExit: exit } = process;
      if (exit !== undefined && this.#controls.nowUs < exit.untilUs)
        return { service, isOfWorker: true, why: `a worker of ${process.life.name} ends after each restart: ${describeExit(exit.life)}` };
    }
    return null;
  }

  /** An instance that has not recovered from the faults, and why; or null. */
  notRecovered(): Outage | null {
    for (const [id, { process, wasUp }] of this.#instances) {
      const [{ name }, service] = [process.life, this.#options.serviceOf(id)];
      if (process.isTerminating) return { service, why: `${name} is still shutting down` };
      if (process.startedUs === Number.POSITIVE_INFINITY && (wasUp || this.hasHadFault))
        return this.keepsEnding() ?? { service, why: `${name} was started, but does not listen` };
    }
    return this.keepsEnding();
  }

  #runs(id: NodeId, process: Process): boolean {
    return this.#controls.isUp(id) && this.#instance(id).process === process;
  }

  #instance(id: NodeId): Supervised {
    return this.#instances.get(id) as Supervised;
  }
}

/** For what `notRecovered` returns at the end of the time. */
export const staysDown = ({ why, ...outage }: Outage): InvariantViolation =>
  createViolation({ kind: 'stays-down', ...outage, text: `${RECOVERY_MS / 1000} s after the faults have healed, ${why}` });
