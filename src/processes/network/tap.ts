/**
 * Sees each statement and outside call of the services, says whose it is, and holds or breaks the step that is aimed at.
 *
 * No statement names its request. But only one call moves at a time, and each instance has listeners of its own. So a statement belongs
 * to a request that its instance is serving, unless the service also sends it when idle. All others are background work.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { type Aim, type ServiceStep, type StepContent, type StepControl, signaturesOf, unansweredStep } from '../../experiments/index.ts';
import type { ServiceRequest } from '../../traffic/index.ts';
import type { Sources } from '../sources/sources.ts';
import { isHousekeeping } from './housekeeping.ts';

/** On whose behalf a request is served. The operation is unknown for `prepare` and for the background work of another service. */
export interface Owner {
  readonly operation: string | undefined;
}

export interface TappedInstance {
  readonly id: number;
  readonly service: string;
  /** The requests that it is serving, the oldest first. */
  readonly serving: ReadonlySet<Owner>;
  /** It has served a request or taken a step since its start, so its memory may hold something of that. */
  isUsed: boolean;
  readonly sources: Sources;
  kill(): void;
}

/** A connection to a database, or one outside call. */
export interface Link {
  readonly instance: TappedInstance;
  readonly peer: string;
  /** Its peer is expected to say something. */
  isAwaiting: boolean;
  isDelayed?: boolean;
  /** Its latest request is no background work. */
  isForRequest: boolean;
  /** The number of its requests and answers that are held. */
  holds: number;
  /** Absent outside a transaction. `begin` waits for the next statement, which shows whose the transaction is. */
  transaction?: { readonly begin?: StepContent; readonly owner?: Owner | null } | undefined;
}

/** Null: background work. */
export type Asked = { readonly owner: Owner | null };

interface Armed extends Aim {
  readonly effect: 'hold' | 'kill' | 'reset';
  readonly onHit: (step: ServiceStep) => void;
}

const TWIN_DELAY_MS = 3;

export class Tap implements StepControl {
  /** Since `beginPhase`. */
  steps: ServiceStep[] = [];
  postponesBackground = false;
  /** While it is true, all steps are taken for polls and heartbeats. */
  learnsRoutine = false;
  /** While it is true, no call can have caused background work. */
  isBetweenCalls = false;
  /** While it is true, steps are those of processes that start. */
  isStarting = false;
  /** While it is true, each answer takes a little longer, so that measured durations show as noise. */
  isSlow = false;
  /** Counts the steps that are not routine. */
  activity = 0;
  /** Counts the statements and calls that were sent for requests, answered or not. */
  requestTraffic = 0;
  /** The texts of steps that came between calls, by their signatures. */
  readonly lateSteps = new Map<string, string>();
  /** The peers whose traffic could not be read. */
  readonly unreadable = new Set<string>();
  readonly links = new Set<Link>();
  readonly #routineSignatures = new Set<string>();
  readonly #routineStatements = new Set<string>();
  readonly #occurrences = new Map<string, number>();
  readonly #held: (() => void)[] = [];
  readonly #heldOwners = new Set<Owner | null>();
  #paused: (() => void)[] | null = null;
  #armed: Armed | null = null;
  #startMs = 0;

  get hasRoutine(): boolean {
    return this.#routineStatements.size > 0;
  }

  isRoutine({ signature }: ServiceStep): boolean {
    return this.#routineSignatures.has(signature);
  }

  /** The links whose peers are at work, or wait for a lock. */
  get awaitingLinks(): readonly Link[] {
    return [...this.links].filter(({ isAwaiting, isDelayed, holds }) => isDelayed || (isAwaiting && holds === 0));
  }

  open(instance: TappedInstance, peer: string): Link {
    const link = { instance, peer, isAwaiting: true, isForRequest: false, holds: 0 };
    this.links.add(link);
    return link;
  }

  beginPhase(): void {
    this.steps = [];
    this.#occurrences.clear();
    this.#armed = null;
    this.#startMs = performance.now();
  }

  arm(aim: Aim, effect: Armed['effect'], onHit: Armed['onHit']): void {
    this.#armed = { ...aim, occurrence: aim.occurrence + (this.#occurrences.get(aim.signature) ?? 0), effect, onHit };
  }

  get heldCount(): number {
    return this.#held.length;
  }

  releaseFirst(): void {
    this.#held.shift()?.();
  }

  release(): void {
    this.#armed = null;
    this.postponesBackground = false;
    for (const release of this.#held.splice(0)) release();
  }

  delayReplication(): void {
    throw new Error('real processes have no replicas');
  }

  /** Until the returned function is called, only open transactions go on. */
  pause(): () => void {
    const paused: (() => void)[] = [];
    this.#paused = paused;
    return () => {
      this.#paused = null;
      for (const resume of paused) resume();
    };
  }

  #ownerOf({ instance, transaction }: Link, { statement }: ServiceRequest): Owner | null {
    if (transaction?.owner !== undefined) return transaction.owner;
    if (this.#routineStatements.has(`${instance.service} ${statement}`)) return null;
    const serving = [...instance.serving];
    return serving.findLast((owner) => !this.#heldOwners.has(owner)) ?? serving.at(-1) ?? null;
  }

  /** Resolves when the request may go to its peer. */
  async ask(link: Link, request: ServiceRequest): Promise<Asked> {
    const { service, id: node } = link.instance;
    if (this.learnsRoutine && request.kind !== 'begin') this.#learnStatement(link, request);
    const owner = this.#ownerOf(link, request);
    const isBackground = owner === null;
    link.isForRequest = !isBackground;
    if (!isBackground) this.requestTraffic++;
    if (this.#paused !== null && link.transaction === undefined) await this.#hold(link, owner, this.#paused);
    const signatures = signaturesOf(service, { ...request, isEmpty: false }, isBackground);
    const place = { ...signatures, node, occurrence: this.#occurrences.get(signatures.signature) ?? 0, isBackground, atUs: 0 };
    const isAimedAt = this.#armed?.isBefore === true && this.#hits({ ...unansweredStep(link.peer, request), ...place }) !== null;
    if (isAimedAt || (isBackground && this.postponesBackground)) await this.#hold(link, owner, this.#held);
    return { owner };
  }

  #learnStatement({ instance, transaction }: Link, { statement }: ServiceRequest): void {
    if (transaction?.owner === undefined) this.#routineStatements.add(`${instance.service} ${statement}`);
  }

  /** Resolves when the answer may go to the service, with false if it is lost. */
  async answer(link: Link, { owner }: Asked, content: StepContent & Pick<ServiceStep, 'source'>): Promise<boolean> {
    if (isHousekeeping(content)) {
      this.#routineStatements.delete(`${link.instance.service} ${content.statement}`);
      return true;
    }
    if (content.kind === 'begin' && content.isInTransaction) {
      link.transaction = { begin: content };
      return true;
    }
    if (link.transaction?.begin !== undefined) this.#add(link, owner, link.transaction.begin);
    link.transaction = content.isInTransaction ? { owner } : undefined;
    const effect = this.#hits(this.#add(link, owner, content))?.effect;
    if (effect === 'hold') await this.#hold(link, owner, this.#held);
    if (effect === undefined && this.isSlow) await this.#delay(link);
    if (effect === 'kill') link.instance.kill();
    return effect !== 'kill' && effect !== 'reset';
  }

  #add({ instance }: Link, owner: Owner | null, { statement, ...content }: StepContent): ServiceStep {
    const isBackground = owner === null;
    const { signature, idleSignature } = signaturesOf(instance.service, { statement, ...content }, isBackground);
    const occurrence = this.#occurrences.get(signature) ?? 0;
    this.#occurrences.set(signature, occurrence + 1);
    const atUs = Math.round(1000 * (performance.now() - this.#startMs));
    const step = { ...content, node: instance.id, signature, idleSignature, occurrence, isBackground, atUs, operation: owner?.operation };
    if (this.learnsRoutine) this.#routineSignatures.add(signature);
    this.steps.push(step);
    if (this.isRoutine(step)) return step;
    this.activity++;
    instance.isUsed ||= !this.isStarting;
    if (this.isBetweenCalls && !this.isStarting && step.kind !== 'begin') this.lateSteps.set(signature, step.text);
    return step;
  }

  #hits(step: ServiceStep): Armed | null {
    const armed = this.#armed;
    if (armed?.signature !== step.signature || armed.occurrence !== step.occurrence) return null;
    this.#armed = null;
    armed.onHit(step);
    return armed;
  }

  async #delay(link: Link): Promise<void> {
    link.isDelayed = true;
    await sleep(TWIN_DELAY_MS);
    link.isDelayed = false;
  }

  async #hold(link: Link, owner: Owner | null, queue: (() => void)[]): Promise<void> {
    link.holds++;
    this.#heldOwners.add(owner);
    await new Promise<void>((resolve) => queue.push(resolve));
    this.#heldOwners.delete(owner);
    link.holds--;
  }
}
