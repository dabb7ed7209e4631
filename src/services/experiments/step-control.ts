/**
 * Records the steps of the services, and decides which are held. For each statement or outside call, a runner:
 *
 * 1. asks `effectOnRequest` before the request goes to its peer;
 * 2. calls `record` when the answer has come, and asks `effectOn` before the service gets that answer;
 * 3. carries a hold out on its own transport, and gives `addHold` the function that ends the hold.
 */
import { getOrCreate } from '../../base/core/index.ts';
import type { Aim, ServiceStep } from '../steps/index.ts';
import { describeExchanges, type StepContent } from '../stores/index.ts';
import type { ServiceRequest } from '../wire/index.ts';

/** `outage` fails an outside call. `cut` and `conflict` fail the statement if `aim.isBefore` is set, and otherwise its COMMIT. */
const FAILURES = ['outage', 'cut', 'conflict'] as const;
export type StepFailure = (typeof FAILURES)[number];
export type StepEffect = 'hold' | 'kill' | 'reset' | StepFailure;

export const isFailure = (effect: StepEffect | null): effect is StepFailure => FAILURES.some((each) => each === effect);

interface Armed extends Aim {
  readonly effect: StepEffect;
  readonly onHit: (step: ServiceStep) => void;
}

/** The instance that takes a step, and on whose behalf. */
export type Sender = Pick<ServiceStep, 'node' | 'isBackground' | 'operation' | 'call' | 'sentAt'> & { readonly service: string };

/** Saved runs aim at steps by it. A poll that finds a job is another step than the polls before it. */
export function signaturesOf(
  service: string,
  { statement, isEmpty }: Pick<StepContent, 'statement' | 'isEmpty'>,
  isBackground: boolean,
): Required<Pick<ServiceStep, 'signature' | 'idleSignature'>> {
  const idleSignature = `${service} ${isBackground ? 'idle' : 'request'}: ${statement}`;
  return { signature: isBackground && !isEmpty ? `${service} background: ${statement}` : idleSignature, idleSignature };
}

export class StepControl {
  /** Since `beginPhase`. */
  steps: ServiceStep[] = [];
  /** While it is true, statements for which no client waits are held. */
  postponesBackground = false;
  /** The runner delays each answer on which there is no other effect by this time. */
  answerDelayMs = 0;
  readonly #nowUs: () => number;
  readonly #occurrences = new Map<string, number>();
  readonly #connections = new Map<unknown, number>();
  readonly #held: (() => void)[] = [];
  #armed: Armed | null = null;
  #startUs = 0;
  /** The index of the latest delayed commit. */
  #commitAt = -1;

  constructor(nowUs: () => number) {
    this.#nowUs = nowUs;
  }

  /** Steps, their occurrences and their times count from here. */
  beginPhase(): void {
    this.steps = [];
    this.#occurrences.clear();
    this.#connections.clear();
    this.#armed = null;
    this.#startUs = this.#nowUs();
    this.#commitAt = -1;
  }

  /** Holds or breaks the step when it comes. The occurrences of `aim` count from now. */
  arm(aim: Aim, effect: StepEffect, onHit: Armed['onHit']): void {
    this.#armed = { ...aim, occurrence: aim.occurrence + (this.#occurrences.get(aim.signature) ?? 0), effect, onHit };
  }

  effectOnRequest(sender: Sender, peer: string, request: ServiceRequest): StepEffect | null {
    if (sender.isBackground && this.postponesBackground) return 'hold';
    return this.#armed?.isBefore === true ? this.effectOn(this.#nextStep(sender, describeExchanges(peer, request), 0)) : null;
  }

  /** Whether the commit of this request has to wait, because only its answer shows whether it is the step that is aimed at. */
  delaysCommit(service: string, { statement }: ServiceRequest): boolean {
    if (this.#armed?.isBeforeCommit !== true) return false;
    const signatures = [false, true].map((isBackground) => signaturesOf(service, { statement, isEmpty: false }, isBackground));
    return signatures.flatMap(Object.values).includes(this.#armed.signature);
  }

  /** Records the commit that a step has awaited. It has to come before the answers that have waited for the step's locks. */
  recordCommit(sender: Sender, { peer, session = '' }: StepContent): ServiceStep {
    this.#commitAt = this.steps.length;
    return this.record(sender, { ...describeExchanges(peer, { kind: 'commit', statement: 'COMMIT (autocommit)' }), session });
  }

  record(sender: Sender, content: StepContent): ServiceStep {
    const step = this.#nextStep(sender, content, this.#nowUs() - this.#startUs);
    this.#occurrences.set(step.signature, step.occurrence + 1);
    this.steps.push(step);
    return step;
  }

  /** Returns null unless the step is aimed at. An aim is hit only once. */
  effectOn(step: ServiceStep): StepEffect | null {
    const armed = this.#armed;
    if (armed?.signature !== step.signature || armed.occurrence !== step.occurrence) return null;
    this.#armed = null;
    armed.onHit(step);
    return armed.effect;
  }

  addHold(release: () => void): void {
    this.#held.push(release);
  }

  get heldCount(): number {
    return this.#held.length;
  }

  /** Ends the oldest hold. */
  releaseFirst(): void {
    this.#held.shift()?.();
  }

  /** Ends all holds, and withdraws an aim that has not been hit. */
  release(): void {
    this.#armed = null;
    this.postponesBackground = false;
    for (const release of this.#held.splice(0)) release();
  }

  #nextStep({ service, ...sender }: Sender, { session, ...content }: StepContent, atUs: number): ServiceStep {
    const signatures = signaturesOf(service, content, sender.isBackground);
    const occurrence = this.#occurrences.get(signatures.signature) ?? 0;
    const connection = getOrCreate(this.#connections, session, () => this.#connections.size);
    const isDuringHold = this.#held.length > 0 || (content.sentAt ?? Number.POSITIVE_INFINITY) <= this.#commitAt;
    return { ...content, ...sender, ...signatures, occurrence, connection, atUs, ...(isDuringHold && { isDuringHold }) };
  }
}
