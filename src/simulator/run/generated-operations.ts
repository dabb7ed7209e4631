/**
 * The operations of one run from a generator of `lightcone/workloads`, in the order in which real systems are asked: client
 * 0 prepares the run, then all clients work, and after the heal each asks its final questions.
 */
import { LightconeError, type Reply, type Value } from '../../base/core/index.ts';
import type { Service } from '../../base/ordering/index.ts';
import {
  type Completion,
  type Generator,
  type Operation,
  onlyReads,
  type WorkloadKind,
  workloadNamed,
} from '../../verdicts/workloads/index.ts';
import type { Subject } from '../definition/subject.ts';
import type { Plan } from '../plans/plan.ts';

/** Null: the plan names no kind of workload. Throws LC_SCENARIO if the protocol's service does not answer that kind. */
export function generatedOperations({ name, service }: Subject, plan: Plan): GeneratedOperations | null {
  const { kind } = plan.workload;
  if (kind === undefined) return null;
  if (service?.workloads.includes(kind) === true) return new GeneratedOperations(kind, service, plan);
  throw new LightconeError('LC_SCENARIO', `a simulated ${name} does not answer the workload ${JSON.stringify(kind)}`, { kind });
}

export class GeneratedOperations {
  readonly kind: WorkloadKind;
  readonly #service: Service;
  readonly #generator: Generator;
  /** The operations of the preparation that are still to come. */
  readonly #setup: Operation[];
  /** By client: the final read that failed and is asked again. */
  readonly #again = new Map<number, Operation>();
  /** The clients that have no final questions left. Null: the clients work. */
  #satisfied: Set<number> | null = null;

  constructor(kind: string, service: Service, { seed, clients, workload }: Plan) {
    this.kind = workloadNamed(kind);
    this.#service = service;
    this.#generator = this.kind.generator({ seed, clients, keys: workload.keys, readShare: workload.readPpm / 1_000_000 });
    this.#setup = [...this.#generator.setup];
  }

  /** The preparation goes on. It is no part of the history. */
  get prepares(): boolean {
    return this.#setup.length > 0;
  }

  get asksFinalQuestions(): boolean {
    return this.#satisfied !== null;
  }

  askFinalQuestions(): void {
    this.#satisfied = new Set();
  }

  /** Whether no client has a final question left. */
  isOver(clients: number): boolean {
    return this.#satisfied !== null && this.#satisfied.size === clients;
  }

  /** Null: this client has no operation now. */
  next(client: number): Operation | null {
    const [first] = this.#setup;
    if (first !== undefined) return client === 0 ? first : null;
    if (this.#satisfied === null) return this.#generator.next(client);
    const question = this.#again.get(client) ?? this.#generator.last(client);
    if (question === null) this.#satisfied.add(client);
    return question;
  }

  /** What a client asks its servers. */
  request(operation: Operation): Value {
    return this.#service.operation(this.kind.name, operation);
  }

  /** What the reply says about the operation. */
  completion({ outcome, value = null, revision, code }: Reply): Completion {
    if (outcome !== 'ok') return { outcome, ...(code === undefined ? {} : { code }) };
    return { ...this.#service.answer(value), ...(revision === undefined ? {} : { revision }) };
  }

  completed(client: number, operation: Operation, completion: Completion): void {
    if (this.prepares) {
      if (completion.outcome === 'ok') this.#setup.shift();
      return;
    }
    this.#generator.completed(client, operation, completion);
    if (this.#satisfied === null) return;
    const answered = completion.outcome === 'ok' || (completion.outcome === 'fail' && completion.code === undefined);
    if (answered || !onlyReads(operation)) this.#again.delete(client);
    else this.#again.set(client, operation);
  }
}
