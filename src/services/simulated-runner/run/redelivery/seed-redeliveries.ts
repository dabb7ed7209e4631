/** Carries out the repetitions that the plan of a seed has. They are no operations, and nobody sees their responses. */
import type { CheckedOperations } from '../../../definition/index.ts';
import { Middlebox, type Wiring } from '../../faults/middlebox.ts';
import { type Life, sleep } from '../../runtime/process/life.ts';
import type { RunOfProgram } from '../run-of-program.ts';
import { giveAnswerOfFirstHandled } from './first-answer.ts';
import { type PlannedRedelivery, REQUEST_SLOTS, redeliveredGoal } from './planned-redelivery.ts';
import { type Delivery, Repeater } from './repeater.ts';
import { type SentRequest, SentRequests } from './sent-requests.ts';

const POLL_MS = 20;

interface Client {
  readonly repeater: Repeater;
  /** Of its current operation. Null if that has no repetitions. */
  requests: SentRequests | null;
}

interface Repetition {
  readonly operation: string;
  readonly request: SentRequest;
  readonly planned: PlannedRedelivery;
}

/** A `check` may take a status from 400 to 499 to mean that nothing has happened, so such a request must not take effect later. */
function canBeRepeated({ message, response: { status } }: SentRequest): boolean {
  return message.isComplete && (status === null || status < 400 || status >= 500);
}

export class SeedRedeliveries {
  readonly #program: CheckedOperations;
  readonly #run: RunOfProgram;
  readonly #reach: (goal: string) => void;
  readonly #planned: readonly PlannedRedelivery[];
  readonly #clients = new Map<Life, Client>();
  readonly #atEnd: Repetition[] = [];
  /** The repetitions that wait for their time or their response. */
  #pendingCount = 0;

  constructor(program: CheckedOperations, run: RunOfProgram, reach: (goal: string) => void) {
    this.#program = program;
    this.#run = run;
    this.#reach = reach;
    this.#planned = run.settings.redeliveries;
  }

  /** Returns what records the requests of a client process, if the plan has repetitions. */
  attach(wiring: Wiring): Middlebox | undefined {
    if (this.#planned.length === 0) return undefined;
    const client: Client = { repeater: new Repeater(wiring.life, this.#run, this.#program.timeoutMs), requests: null };
    this.#clients.set(wiring.life, client);
    return new Middlebox(wiring, {
      carries: (route, ...piece) => void (client.repeater.owns(route) || client.requests?.add(route, ...piece)),
      passes: () => undefined,
      failed: () => undefined,
    });
  }

  /** Call it when an operation of the client `life` begins, and call the result when it has ended. */
  record(life: Life, operation: string, id: number): () => void {
    const client = this.#clients.get(life);
    const own = this.#program.atLeastOnce.includes(operation) ? this.#planned.filter((planned) => planned.id === id) : [];
    if (client === undefined || own.length === 0) return () => undefined;
    const repetitionsOf = (request: SentRequest, when: PlannedRedelivery['when']): readonly Repetition[] =>
      own
        .filter((planned) => planned.when === when && planned.request === request.index % REQUEST_SLOTS && canBeRepeated(request))
        .map((planned) => ({ operation, request, planned }));
    const start = (request: SentRequest, when: PlannedRedelivery['when']): void => {
      for (const repetition of repetitionsOf(request, when)) this.#start(life, repetition);
    };
    const requests = new SentRequests((node) => this.#run.isInstance(node), {
      completed: (request) => start(request, 'together'),
      answered: (request) => start(request, 'after-response'),
    });
    client.requests = requests;
    return () => {
      client.requests = null;
      for (const request of requests.all) {
        if (request.response.status === null) start(request, 'after-response');
        start(request, 'after-operation');
        this.#atEnd.push(...repetitionsOf(request, 'at-end'));
      }
    };
  }

  get hasWorkLeft(): boolean {
    return this.#pendingCount > 0 || this.#atEnd.length > 0;
  }

  /** Call it when all operations have ended. Resolves when all repetitions have. */
  async finish(life: Life): Promise<void> {
    while (this.#pendingCount > 0) await sleep(life, POLL_MS);
    // The oldest comes last, because a later one could hide what it has overwritten.
    for (const repetition of this.#atEnd.splice(0).reverse()) await this.#send(life, repetition);
  }

  #start(life: Life, repetition: Repetition): void {
    const { when, delayMs = 0 } = repetition.planned;
    this.#pendingCount++;
    life.schedule(delayMs * 1000, () => {
      const delivery = this.#send(life, repetition);
      if (when === 'together') giveAnswerOfFirstHandled(life, repetition.request, delivery, this.#program.timeoutMs / 2);
      void delivery.then(() => this.#pendingCount--);
    });
  }

  #send(life: Life, { operation, request, planned: { instance } }: Repetition): Promise<Delivery> {
    const { repeater } = this.#clients.get(life) as Client;
    return repeater.repeat(request, { instance, onConnected: () => this.#reach(redeliveredGoal(operation).name) });
  }
}
