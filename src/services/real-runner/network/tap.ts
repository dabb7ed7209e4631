/**
 * Sees each statement and outside call of the services, says whose it is, and holds or breaks the step that is aimed at.
 *
 * No statement names its request. But only one call moves at a time, and each instance has listeners of its own. So a statement belongs
 * to a request that its instance is serving, unless `Routine` takes it for a poll. All others are background work.
 */
import type { Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';

import {
  isFailure,
  isInPackage,
  type OpenRequest,
  type Patcher,
  StepControl,
  type StepFailure,
  type TracedStep,
} from '../../experiments/index.ts';
import { JobTracker, type QueueEvent } from '../../queues/index.ts';
import type { ServiceStep } from '../../steps/index.ts';
import { isHousekeeping, rulesOf, type StepContent } from '../../stores/index.ts';
import type { ServiceRequest } from '../../wire/index.ts';
import type { Sources, StepOrigin } from '../sources/sources.ts';
import { JobStarts } from './job-starts.ts';
import { PollLocks } from './poll-locks.ts';
import { isWorthHolding, Routine } from './routine.ts';
import { Successions } from './successions.ts';

/** On whose behalf a request is served. The operation is unknown for `prepare` and for the background work of another service. */
export interface Owner {
  readonly operation: string | undefined;
  /** As in a step. */
  readonly call?: string | undefined;
}

export interface TappedInstance {
  readonly id: number;
  readonly service: string;
  /** The requests that it is serving, the oldest first, each with the time of its arrival. */
  readonly serving: ReadonlyMap<Owner, number>;
  /** It has served a request or taken a step since its start, so its memory may hold something of that. */
  isUsed: boolean;
  /** The signatures of its background writes since its start. */
  readonly backgroundWrites: Set<string>;
  /** The databases of PostgreSQL to which it has sent statements, the latest last. */
  readonly databaseNames: Set<string>;
  readonly sources: Sources;
  /** Kills its processes. */
  stop(): Promise<void>;
}

interface Transaction {
  readonly begin?: StepContent;
  readonly owner?: Owner | null;
  /** The text of the transaction's first SQL statement that has locked or written rows. */
  readonly lockingText?: string | undefined;
  /** The queue library that has sent all of the transaction's statements so far. */
  readonly library?: string | undefined;
}

const locksRows = ({ sql, accesses }: StepContent): boolean =>
  sql !== undefined && accesses.some(({ action, writes }) => writes || action === 'lock');

/** A connection to a database, or one outside call. */
export interface Link {
  readonly instance: TappedInstance;
  readonly peer: string;
  /** The port at the service's end, if it has one. */
  clientPort?: number | undefined;
  /** Its peer is expected to say something. */
  isAwaiting: boolean;
  isDelayed?: boolean;
  /** Present if the link leads to a read replica. Resolves when a message may be sent to that replica. */
  awaitReplica?: (statement: string | undefined) => Promise<void>;
  /** Its steps belong to no request, as when a broker delivers a message. */
  readonly isBackground?: boolean;
  /** The real time of its latest request. */
  askedMs: number;
  /** The routine's `activity` at its latest request. */
  askedActivity?: number;
  /** The statement of the blocking command, such as BRPOP, whose answer the link is waiting for. */
  blockingPoll?: string | undefined;
  /** Its latest request is no background work. */
  isForRequest: boolean;
  /** The number of its requests and answers that are held. */
  holds: number;
  /** Absent outside a transaction. `begin` waits for the next statement, which shows whose the transaction is. */
  transaction?: Transaction | undefined;
}

export interface Asked {
  /** Null: background work. */
  readonly owner: Owner | null;
  /** It came between two experiments, and is no routine. */
  readonly isLate: boolean;
  /** As in a step. */
  readonly sentAt: number;
  /** Present if the request has to fail instead of reaching its peer. */
  readonly failure?: StepFailure | undefined;
}

/** A connection that has sent no request after this much real time is treated as idle, such as a spare connection in a pool. */
const LONGEST_HANDSHAKE_MS = 1000;

export class Tap {
  readonly control: StepControl;
  /** The steps since `beginPhase` whose stacks are known. */
  traced: TracedStep[] = [];
  readonly routine: Routine;
  /** Present during the trial of a remedy. It applies to the connections that are opened from then on. */
  patcher: Patcher | null = null;
  /** While it is true, steps are those of processes that start. */
  isStarting = false;
  /** Since `pause`, a statement has come that is no routine. */
  hasLateWork = false;
  /** The texts of the steps that came between experiments, by their statements. */
  readonly lateSteps = new Map<string, string>();
  /** The peers whose traffic could not be read. */
  readonly unreadable = new Set<string>();
  /** The services that have taken a job with a command that gives it to only one of several consumers. */
  readonly queueConsumers = new Set<string>();
  /** The `idleTransactions` that have not ended in time. */
  readonly leakedTransactions = new Map<string, string>();
  readonly links = new Set<Link>();
  readonly pollLocks = new PollLocks();
  readonly jobs = new JobTracker();
  onStep = (_step: ServiceStep): void => undefined;
  /** The number of outside calls that are only partly received. The kernel may delay the remaining bytes in real time. */
  incompleteCallCount = 0;
  /** Since `beginPhase`, a service has closed the connection of a held step. */
  hasAbandonedStep = false;
  /** Those that have sent a statement since `beginPhase`. */
  readonly #operations = new Set<string>();
  readonly #heldOwners = new Set<Owner | null>();
  readonly #instances = new Set<TappedInstance>();
  readonly #jobStarts = new JobStarts();
  readonly #successions = new Successions();
  /** The link that the schedule holds. */
  #scheduledHold: Link | null = null;
  #paused: (() => void)[] | null = null;
  #suspended = { instances: [] as readonly TappedInstance[], held: [] as (() => void)[] };
  /** Null unless polls are being held. */
  #heldPolls: (() => void)[] | null = null;
  /** The time of the latest step of a process that was starting. */
  #startMs = 0;
  /** The failure to inject at the next commit on `link`. */
  #failingCommit: { readonly link: Link; readonly failure: StepFailure } | null = null;
  readonly #nowMs: () => number;

  /** `nowMs` reads the services' monotonic clock. */
  constructor(nowMs = (): number => Date.now()) {
    this.#nowMs = nowMs;
    this.control = new StepControl(() => Math.round(1000 * nowMs()));
    this.routine = new Routine(nowMs);
  }

  /**
   * Whether the link is blocked on its job queue. A starting worker may block on a different list, as Celery does while it looks for
   * other workers.
   */
  #waitsForJob({ instance, blockingPoll }: Link): boolean {
    return blockingPoll !== undefined && this.routine.learnt.blockingPolls.has(`${instance.service} ${blockingPoll}`);
  }

  /** Records the currently blocking commands as polls for jobs. Call this only after the services have been idle for a while. */
  learnBlockingPolls(): void {
    for (const { instance, blockingPoll } of this.links)
      if (blockingPoll !== undefined) this.routine.learnt.blockingPolls.add(`${instance.service} ${blockingPoll}`);
  }

  /** The services that wait at their server for a job. A broker's consumer does not count: its process may also poll, as for an outbox. */
  get #blockedServices(): readonly string[] {
    const isBlocked = (link: Link): boolean => this.#waitsForJob(link) && rulesOf(link.peer).model !== 'queues';
    return [...this.links].flatMap((link) => (isBlocked(link) ? link.instance.service : []));
  }

  /** Whether the workers have no job left. An instance that waits for nothing may still be at its job. */
  get isDrained(): boolean {
    // While a job connects to an outside host, the other threads of its worker already wait for the next job.
    if (this.incompleteCallCount > 0) return false;
    if (this.jobs.waitingJobs.length > 0) return false;
    const waiting = [...this.links].flatMap((link) => (this.#waitsForJob(link) || link.isAwaiting || link.holds > 0 ? link.instance : []));
    const busy = [...this.links].flatMap(({ instance }) => (waiting.includes(instance) ? [] : instance.service));
    return this.routine.isDrained(this.#blockedServices.filter((service) => !busy.includes(service)));
  }

  /** Whether a poll has yet to see what was written. */
  get hasDuePolls(): boolean {
    return this.routine.isAnyDue(this.#blockedServices, this.#startMs);
  }

  get holdsBackgroundWork(): boolean {
    return this.#scheduledHold?.isForRequest === false;
  }

  get heldPollCount(): number {
    return this.#heldPolls?.length ?? 0;
  }

  /** It lasts until `resume` at the latest. */
  holdPolls(holds: boolean): void {
    for (const release of holds ? [] : (this.#heldPolls ?? [])) release();
    this.#heldPolls = holds ? (this.#heldPolls ?? []) : null;
  }

  /** The links whose peers are at work, or wait for a lock. */
  get awaitingLinks(): readonly Link[] {
    return [...this.links].filter(({ isAwaiting, isDelayed, holds }) => isDelayed || (isAwaiting && holds === 0));
  }

  /** By operation: the statement whose locks are still kept by a request that has been answered. */
  get idleTransactions(): ReadonlyMap<string, string> {
    const found = new Map<string, string>();
    for (const { transaction: { owner, lockingText } = {}, instance, isAwaiting, holds } of this.links)
      if (owner?.operation !== undefined && lockingText !== undefined && !instance.serving.has(owner) && !isAwaiting && holds === 0)
        found.set(owner.operation, lockingText);
    return found;
  }

  open(instance: TappedInstance, peer: string): Link {
    const link = { instance, peer, isAwaiting: true, askedMs: performance.now(), isForRequest: false, holds: 0 };
    this.links.add(link);
    this.#instances.add(instance);
    return link;
  }

  /** Counts a new outside connection as an incomplete call. Call the returned function when the first request begins. */
  expectCall(socket: Socket): () => void {
    let isExpected = true;
    const end = (): void => {
      this.incompleteCallCount -= Number(isExpected);
      isExpected = false;
    };
    this.incompleteCallCount++;
    socket.once('close', end);
    setTimeout(end, LONGEST_HANDSHAKE_MS).unref();
    return end;
  }

  /** The service has closed the connection. */
  noteClosing(link: Link): void {
    this.hasAbandonedStep ||= link === this.#scheduledHold;
  }

  beginPhase(): void {
    this.control.beginPhase();
    this.jobs.beginPhase();
    this.traced = [];
    [this.#failingCommit, this.hasAbandonedStep] = [null, false];
    this.routine.beginPhase(this.#operations);
    this.#operations.clear();
  }

  /** Until `resume`, only open transactions go on. */
  pause(): void {
    if (this.routine.isLearning) this.learnBlockingPolls();
    this.#paused ??= [];
  }

  /** Returns whether work other than routine has had to wait. */
  resume(): boolean {
    const { hasLateWork } = this;
    this.holdPolls(false);
    // The databases have been put back.
    if (this.#paused !== null) this.routine.due.clear();
    for (const resume of this.#paused ?? []) resume();
    [this.#paused, this.hasLateWork] = [null, false];
    return hasLateWork;
  }

  /** Until the next call, only the open transactions of these instances go on. */
  suspend(instances: readonly TappedInstance[]): void {
    const { held } = this.#suspended;
    this.#suspended = { instances, held: [] };
    for (const release of held) release();
  }

  /** The request that a statement of the instance would now belong to. */
  movingRequestOf({ serving }: TappedInstance): OpenRequest | null {
    const owner = [...serving.keys()].findLast((each) => !this.#heldOwners.has(each));
    const arrivalMs = owner && serving.get(owner);
    return owner === undefined ? null : { hasEnded: () => serving.get(owner) !== arrivalMs };
  }

  #movingOwnersOf({ serving }: TappedInstance): readonly Owner[] {
    return [...serving.keys()].filter((owner) => !this.#heldOwners.has(owner));
  }

  #ownerOf(link: Link, { statement }: ServiceRequest): Owner | null {
    const { instance, transaction } = link;
    if (link.isBackground) return null;
    if (transaction?.owner !== undefined) return transaction.owner;
    const serving = [...instance.serving.keys()];
    const owners = this.#movingOwnersOf(instance);
    // A service that calls itself serves both requests for one call.
    const moving = this.#successions.choose([...new Map(owners.map((owner) => [owner.call, owner])).values()], link, statement);
    // While its request is held, a process that is also a worker may run a job.
    const held = this.jobs.hasRunOn(instance.id) ? undefined : serving.at(-1);
    if (this.routine.pollOf(instance.service, statement) === undefined) return moving ?? held ?? null;
    if (moving?.operation === undefined) return null;
    const servedMs = performance.now() - (instance.serving.get(moving) as number);
    return this.routine.isAlsoOf(moving.operation, instance.service, statement, servedMs) ? moving : null;
  }

  /** Resolves when the request may go to its peer. */
  async ask(link: Link, request: ServiceRequest): Promise<Asked> {
    const { service, id: node } = link.instance;
    while (this.#suspended.instances.includes(link.instance) && link.transaction === undefined)
      await this.#hold(link, null, this.#suspended.held);
    const owner = this.#ownerOf(link, request);
    const isBackground = owner === null;
    if (owner !== null) this.#successions.note(owner, link, request.statement, this.#movingOwnersOf(link.instance).length === 1);
    link.isForRequest = !isBackground;
    if (owner?.operation !== undefined) this.#operations.add(owner.operation);
    const paused = link.transaction === undefined ? this.#paused : null;
    const [poll, opensWork] = [this.routine.pollOf(service, request.statement), link.transaction?.owner === undefined];
    const isLate = this.#paused !== null && !this.routine.isLearning && opensWork && poll === undefined;
    this.hasLateWork ||= isLate && request.kind !== 'begin';
    const isPoll = isBackground && opensWork && isWorthHolding(poll);
    const queue = paused ?? (isPoll ? this.#heldPolls : null);
    if (queue !== null) await this.#hold(link, owner, queue);
    if (isPoll && poll?.step.kind === 'read' && this.pollLocks.isEnabled)
      await this.#delay(link, this.pollLocks.acquire(service, node, request.statement));
    const effect = this.control.effectOnRequest({ service, node, isBackground }, link.peer, request);
    if (effect === 'hold' && isBackground && !this.control.postponesBackground)
      this.jobs.noteHold({ node, statement: request.statement }, link);
    if (effect === 'hold') await this.#hold(link, owner);
    [link.askedMs, link.askedActivity] = [performance.now(), this.routine.activity];
    const failure = isFailure(effect) ? effect : request.kind === 'commit' ? this.#takeFailureOfCommit(link) : undefined;
    return { owner, isLate, sentAt: this.control.steps.length, failure };
  }

  /** Returns and clears the failure planned for this commit. A MongoDB transaction may commit on any connection of its process. */
  #takeFailureOfCommit(committing: Link): StepFailure | undefined {
    const { link, failure } = this.#failingCommit ?? {};
    const mayBeOtherLink = rulesOf(committing.peer).model === 'documents' && link?.peer === committing.peer;
    if (link !== committing && !(mayBeOtherLink && link?.instance === committing.instance)) return undefined;
    this.#failingCommit = null;
    return failure;
  }

  #awaitRequests(link: Link): Promise<void> {
    const moving = (): readonly Owner[] => [...this.#instances].flatMap((instance) => this.#movingOwnersOf(instance));
    const lastStepMs = (): number => Math.max(0, ...[...this.links].flatMap(({ isForRequest, askedMs }) => (isForRequest ? askedMs : [])));
    return this.#delay(link, this.#jobStarts.awaitRequests(moving, lastStepMs));
  }

  /** Returns null for a statement of the application. A statement that accesses no data belongs to the sender of its transaction. */
  #readQueueEvent(link: Link, owner: Owner | null, content: StepContent & StepOrigin, traffic: () => string): QueueEvent | null {
    const { package: name, statement, accesses, stack = [] } = content;
    const [event, library] = [this.jobs.read(content, traffic), link.transaction?.library];
    if (event === null && name !== undefined) {
      const isPoll = owner === null && this.routine.pollOf(link.instance.service, statement) !== undefined;
      const hasOwnCaller = stack.some(({ file }) => !isInPackage(file));
      this.jobs.data.learnFromPackage(content, { name, isPoll, isRequest: owner !== null, hasOwnCaller });
    }
    return event ?? (accesses.length === 0 && library !== undefined ? { library } : null);
  }

  /** Resolves when the answer may go to the service, with false if it is lost. `traffic` is as in `trafficOfStatement`. */
  async answer(
    link: Link,
    { owner, isLate, sentAt }: Asked,
    content: StepContent & StepOrigin,
    traffic = (): string => '',
  ): Promise<boolean> {
    if (isHousekeeping(content)) {
      // `SET autocommit = 1` commits.
      if (!content.isInTransaction) link.transaction = undefined;
      return true;
    }
    const event = this.#readQueueEvent(link, owner, content, traffic);
    if (event?.taken !== undefined) await this.#awaitRequests(link);
    if (isLate && content.kind !== 'begin' && event === null) this.lateSteps.set(content.statement, content.text);
    const opensWork = link.transaction?.owner === undefined;
    const library = event?.queued === undefined && (opensWork || link.transaction?.library) ? event?.library : undefined;
    if (link.transaction?.begin !== undefined)
      this.#add(link, owner, link.transaction.begin, false, library === undefined ? null : { library });
    if (content.kind === 'begin' && content.isInTransaction && content.errorCode === undefined) {
      link.transaction = { begin: content };
      return true;
    }
    const lockingText = link.transaction?.lockingText ?? (locksRows(content) ? content.text : undefined);
    link.transaction = content.isInTransaction ? { owner, lockingText, library } : undefined;
    const effect = this.control.effectOn(this.#add(link, owner, { ...content, sentAt }, opensWork, event));
    if (effect === 'hold') await this.#hold(link, owner);
    if (isFailure(effect)) this.#failingCommit = { link, failure: effect };
    if (effect === null && this.control.answerDelayMs > 0) await this.#delay(link, sleep(this.control.answerDelayMs));
    // A process that saw its connection break would still answer its client with status 500.
    if (effect === 'kill') await link.instance.stop();
    return effect !== 'kill' && effect !== 'reset';
  }

  /** Takes the place of `answer` for a statement that has yet to commit. Resolves when it may, after a hold with the step of that commit. */
  async askToCommit(link: Link, { owner, sentAt }: Asked, content: StepContent & StepOrigin): Promise<ServiceStep | null> {
    const step = this.#add(link, owner, { ...content, sentAt }, true);
    if (this.control.effectOn(step) === null) return null;
    Object.assign(step, { awaitsCommit: true });
    await this.#hold(link, owner);
    return this.control.recordCommit({ service: link.instance.service, node: step.node, isBackground: owner === null, ...owner }, content);
  }

  #add(
    link: Link,
    owner: Owner | null,
    { stack, package: _, ...content }: StepContent & StepOrigin,
    opensWork: boolean,
    event: QueueEvent | null = null,
  ): ServiceStep {
    const [{ instance }, isBackground] = [link, owner === null];
    const step = this.control.record({ service: instance.service, node: instance.id, isBackground, ...owner }, content);
    if (link.awaitReplica !== undefined) Object.assign(step, { isOnReplica: true });
    this.routine.note(instance.service, step, opensWork, link.askedActivity);
    if (event === null && isBackground && opensWork && this.routine.hasFoundJob(instance.service, step)) this.jobs.notePoll(step);
    const isIdleWork = this.routine.hasStep(step) || (this.isStarting && !this.jobs.hasRunOn(step.node));
    Object.assign(step, this.jobs.note(step, link, event, isIdleWork));
    this.pollLocks.releaseAfter(step, this.routine.hasStep(step));
    if (this.isStarting) this.#startMs = this.#nowMs();
    instance.isUsed ||= !this.isStarting && !this.routine.hasStep(step);
    if (isBackground && step.writes.length > 0) instance.backgroundWrites.add(step.idleSignature ?? step.signature);
    // XREAD gives each entry to all readers.
    if (event?.taken !== undefined || (step.kind === 'job' && !step.isEmpty && step.verb !== 'XREAD'))
      this.queueConsumers.add(instance.service);
    this.onStep(step);
    if (stack !== undefined && !step.isOfQueue) this.traced.push({ step, stack });
    return step;
  }

  async #delay(link: Link, wait: Promise<void>): Promise<void> {
    link.isDelayed = true;
    await wait;
    link.isDelayed = false;
  }

  /** Without a `queue`, the schedule ends the hold. */
  async #hold(link: Link, owner: Owner | null, queue?: (() => void)[]): Promise<void> {
    link.holds++;
    this.#heldOwners.add(owner);
    if (queue === undefined) this.#scheduledHold = link;
    await new Promise<void>((resolve) => (queue === undefined ? this.control.addHold(resolve) : queue.push(resolve)));
    this.#heldOwners.delete(owner);
    link.holds--;
    if (this.#scheduledHold === link) this.#scheduledHold = null;
    if (queue === undefined && owner === null) this.routine.emptyPolls.clear();
  }
}
