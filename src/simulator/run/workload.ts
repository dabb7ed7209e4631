/**
 * The clients' operations and their results. The workload takes each client's next operation from a generator, draws it
 * from that client's own random numbers, or takes the planned ones. It keeps one operation open for each client, and
 * records the history.
 */
import { type NodeId, type Outcome, Random, type Reply, type Value } from '../../base/core/index.ts';
import { type History, HistoryBuilder, NONE, type OperationRecord } from '../../verdicts/trace/index.ts';
import { type Completion, type Operation, onlyReads, type WorkloadKind } from '../../verdicts/workloads/index.ts';
import type { Action } from '../definition/subject.ts';
import type { Beliefs } from '../judging/beliefs.ts';
import type { StaleRead } from '../judging/stale-reads.ts';
import type { PlannedOperation, WorkloadPlan } from '../plans/plan.ts';
import { actionOf } from '../plans/script.ts';
import { namesOf } from '../world/names.ts';
import type { Observer, OperationHalf } from '../world/observer.ts';
import type { World } from '../world/world.ts';
import { type GeneratedOperations, generatedOperations } from './generated-operations.ts';
import { pinnedServer } from './placement.ts';

/** Values of client c are c * OWN + 1, c * OWN + 2, ... */
const OWN = 1_000_000;
/** The time after which a client for which a generator had no operation asks it again. */
const IDLE_US = 5000;

interface Client {
  readonly id: NodeId;
  readonly random: Random;
  /** Process number; a new one after an unknown outcome. */
  process: number;
  written: number;
  /** The open operation and its row (NONE: not in the history), or null. */
  open: PlannedOperation | null;
  row: number;
  requests: number;
  invokedUs: number;
  /** A value that this client has seen at a key: what cas expects. */
  seen: Value;
  /** The newest revision that this client was answered from. */
  revision: number;
  readonly waiting: PlannedOperation[];
}

export class Workload {
  /** The numbers of acknowledged operations, of those that ended otherwise, and of all invoked ones. */
  acknowledged = 0;
  ended = 0;
  invoked = 0;
  /** The newest revision of an acknowledged write. */
  acknowledgedRevision = 0;
  running = true;
  /** The reads that were allowed to be stale and were served as stale reads. */
  readonly staleReads: StaleRead[] = [];
  /** The number of acknowledged operations that were invoked at `freshSinceUs` or later. */
  acknowledgedFresh = 0;
  /** The number of operations that were invoked at `freshSinceUs` or later. */
  invokedFresh = 0;
  freshSinceUs = Number.POSITIVE_INFINITY;
  /** The longest time until an operation was answered or given up. */
  longestUs = 0;
  /** The invoked operations with their times, for shrinking. Null unless requested. */
  readonly invocations: PlannedOperation[] | null;
  readonly #plan: WorkloadPlan;
  readonly #world: World;
  readonly #beliefs: Beliefs;
  readonly #observer: Observer | null;
  readonly #clients: Client[] = [];
  readonly #generated: GeneratedOperations | null;
  readonly #history = new HistoryBuilder({ source: 'simulation', checked: true });
  readonly #names: readonly string[];
  /** The callbacks of operations that were added during the run. */
  #callbacks: Map<PlannedOperation, (reply: Reply) => void> | null = null;
  #seq = 0;
  #processes: number;
  #drawn = 0;
  /** All operations before the final questions have ended. */
  #quiet = false;
  /** The first client asks alone, and goes on asking. */
  #alone = false;
  /** The newest operation of the first client was about the group itself. */
  #administered = false;

  constructor(world: World, beliefs: Beliefs, observer: Observer | null, record: boolean) {
    this.#observer = observer;
    const { plan } = world;
    this.#plan = plan.workload;
    this.#world = world;
    this.#beliefs = beliefs;
    this.#processes = plan.clients;
    this.#generated = generatedOperations(world.subject, plan);
    this.#names = namesOf(plan);
    this.invocations = record ? [] : null;
    for (let i = 0; i < plan.clients; i++) {
      const random = new Random(plan.seed, 'workload', i);
      this.#clients.push({
        id: plan.nodes + i + 1,
        random,
        process: i,
        written: 0,
        open: null,
        row: NONE,
        requests: 0,
        invokedUs: 0,
        seen: null,
        revision: 0,
        waiting: [],
      });
    }
  }

  /** Schedules the first operations. `what` is the director's code for `next`. Planned ones come `delayUs` later than planned. */
  begin(what: number, delayUs = 0): void {
    const { planned } = this.#plan;
    if (planned === undefined) {
      for (const [i, client] of this.#clients.entries()) this.#world.schedule(this.#pause(client), what, i);
      return;
    }
    for (const given of planned) {
      const operation = delayUs === 0 ? given : { ...given, atUs: given.atUs + delayUs };
      const client = this.#clients[operation.client];
      if (client === undefined) continue;
      client.waiting.push(operation);
      // What it may write later is another value.
      client.written = Math.max(client.written, operation.value - (operation.client + 1) * OWN);
      this.#world.schedule(Math.max(operation.atUs, this.#world.now), what, operation.client);
    }
    if (this.#generated?.prepares === true) this.#world.schedule(0, what, 0);
  }

  /** Adds a planned operation during the run. `done` gets its reply. */
  add(operation: PlannedOperation, done: (reply: Reply) => void, what: number): void {
    this.#callbacks ??= new Map();
    this.#callbacks.set(operation, done);
    this.#clients[operation.client]?.waiting.push(operation);
    this.#world.schedule(Math.max(operation.atUs, this.#world.now), what, operation.client);
  }

  /** The kind of workload whose generator gives the operations, or null. */
  get kind(): WorkloadKind | null {
    return this.#generated?.kind ?? null;
  }

  /** From now on the clients ask the final questions of their generator. False: there are none, or nothing to ask about. */
  askFinalQuestions(what: number): boolean {
    if (this.#generated === null || this.#plan.planned !== undefined || this.#drawn === 0 || this.acknowledged === 0) return false;
    this.#generated.askFinalQuestions();
    for (let i = 0; i < this.#clients.length; i++) this.#world.schedule(this.#world.now, what, i);
    return this.#clients.length > 0;
  }

  /** Whether all final questions were answered. */
  get isOver(): boolean {
    return this.#generated?.isOver(this.#clients.length) ?? false;
  }

  /** From now on operations count towards liveness. A workload that had ended continues, because progress needs operations. */
  freshen(what: number): void {
    this.freshSinceUs = this.#world.now;
    if (this.#plan.planned !== undefined || this.#drawn < this.#plan.operations) return;
    for (const [i, client] of this.#clients.entries()) if (client.open === null) this.#world.schedule(this.#pause(client), what, i);
  }

  /** Whether more operations are to come or under way. Planned operations may have ended. */
  get goesOn(): boolean {
    return this.#plan.planned === undefined || this.#clients.some(({ open, waiting }) => open !== null || waiting.length > 0);
  }

  /**
   * From now on one client asks alone until the end of the run. Administrative operations continue as before. Returns
   * false if there is no client.
   */
  askAlone(what: number): boolean {
    const [first] = this.#clients;
    if (first === undefined) return false;
    this.#alone = true;
    if (first.open === null) this.#world.schedule(this.#pause(first), what, 0);
    return true;
  }

  #pause(client: Client): number {
    const { thinkMinUs, thinkMaxUs } = this.#plan;
    return this.#world.now + client.random.between(thinkMinUs, thinkMaxUs);
  }

  /** Starts the next operation of client `index`. `what` is the director's code for `next`. */
  next(index: number, what: number): void {
    const client = this.#clients[index] as Client;
    if (!this.running || (this.#alone && index > 0)) return;
    if (client.open !== null) {
      this.#handOver(index, client);
      return;
    }
    const operation = this.#waitsForOthers() ? undefined : this.#nextOf(index, client);
    if (operation !== undefined) this.#invoke(client, operation);
    else if (this.#mayHaveLater(client)) this.#world.schedule(this.#world.now + IDLE_US, what, index);
  }

  /** Gives the due operation of a busy client to an idle client of the same server, if the operation allows that. */
  #handOver(index: number, { waiting }: Client): void {
    const [operation] = waiting;
    if (operation?.via === undefined || operation.atUs > this.#world.now) return;
    const servers = this.#world.asked.length;
    const idle = this.#clients.findIndex(({ open }, i) => open === null && i % servers === index % servers);
    if (idle < 0) return;
    waiting.shift();
    this.#invoke(this.#clients[idle] as Client, { ...operation, client: idle });
  }

  #nextOf(index: number, client: Client): PlannedOperation | undefined {
    const generated = this.#generated;
    if (generated !== null && (generated.prepares || generated.asksFinalQuestions)) return this.#generate(generated, index);
    if (this.#alone || this.#plan.planned === undefined) return this.#draw(index, client);
    const [first] = client.waiting;
    // The operation that this call was scheduled for may have been handed over.
    return first?.via !== undefined && first.atUs > this.#world.now ? undefined : client.waiting.shift();
  }

  /** The final questions come after all other operations, which may still be under way. */
  #waitsForOthers(): boolean {
    if (this.#generated?.asksFinalQuestions !== true || this.#quiet) return false;
    this.#quiet = this.#clients.every(({ open }) => open === null);
    return !this.#quiet;
  }

  /** Whether a client without an operation may get one after those of the others. */
  #mayHaveLater({ waiting }: Client): boolean {
    if (this.#generated === null) return false;
    if (this.#generated.asksFinalQuestions) return !this.#quiet;
    return this.#plan.planned === undefined ? this.#drawn < this.#plan.operations : this.#generated.prepares && waiting.length > 0;
  }

  #generate(generated: GeneratedOperations, index: number): PlannedOperation | undefined {
    const operation = generated.next(index);
    if (operation === null) return undefined;
    return { atUs: this.#world.now, client: index, f: 'call', key: 0, value: 0, expected: null, op: operation as unknown as Value };
  }

  #draw(index: number, client: Client): PlannedOperation | undefined {
    const plan = this.#plan;
    if (this.#drawn >= plan.operations && this.freshSinceUs === Number.POSITIVE_INFINITY) return undefined;
    if (this.#generated !== null) {
      const operation = this.#generate(this.#generated, index);
      if (operation !== undefined) this.#drawn++;
      return operation;
    }
    const { random } = client;
    const number = this.#drawn++;
    const key = plan.keyOrder === 'sequential' ? number % plan.keys : random.below(plan.keys);
    const kind = random.below(1_000_000);
    const atUs = this.#world.now;
    // A client that asks alone never does two in a row: only the others count.
    if (index === 0 && !(this.#alone && this.#administered) && random.chance(plan.adminPpm)) {
      const op = this.#world.subject.drawAdmin?.(random, this.#world, this.#beliefs) ?? null;
      this.#administered = op !== null;
      if (op !== null) return { atUs, client: index, f: 'admin', key, value: 0, expected: null, op };
    }
    if (index === 0) this.#administered = false;
    const readsOnly = index >= this.#clients.length - (plan.readers ?? 0);
    if (readsOnly || kind < plan.readPpm) {
      const read = { atUs, client: index, f: 'read' as const, key, value: 0, expected: null };
      return random.chance(plan.monotonicPpm ?? 0) ? { ...read, minRevision: client.revision } : read;
    }
    const value = (index + 1) * OWN + ++client.written;
    if (kind >= plan.readPpm + plan.casPpm || this.#world.subject.withoutCas === true)
      return { atUs, client: index, f: 'write', key, value, expected: null };
    return { atUs, client: index, f: 'cas', key, value, expected: client.seen as number | null };
  }

  #invoke(client: Client, operation: PlannedOperation): void {
    const world = this.#world;
    client.open = operation;
    client.invokedUs = world.now;
    this.invoked++;
    const prepares = this.#generated?.prepares === true;
    // A client that asks alone or prepares the run does so again in a run of these operations.
    if (this.invocations !== null && !this.#alone && !prepares) this.invocations.push({ ...operation, atUs: world.now });
    const recorded = operation.f !== 'admin' && !prepares;
    if (recorded && world.now >= this.freshSinceUs) this.invokedFresh++;
    const asked = told(operation);
    client.row = recorded ? this.#history.count : NONE;
    if (recorded) this.#record('invoke', client.process, asked, asked, 0, operation.via);
    const action = operation.f === 'call' && this.#generated === null ? actionOf(world.subject, asked.f) : undefined;
    const reads = action === undefined ? operation.f !== 'admin' && onlyReads(asked) : action.reads === true;
    const mode = operation.f === 'admin' ? 'admin' : !reads ? 'write' : this.#plan.staleReads ? 'stale' : 'linearizable';
    const { minRevision = 0 } = operation;
    const request = { id: ++client.requests, session: 0, op: this.#op(operation, asked, action), mode } as const;
    world.invoke(client.id, minRevision > 0 ? { ...request, minRevision } : request);
  }

  #op(operation: PlannedOperation, asked: Operation, action: Action | undefined): Value {
    if (action !== undefined) return action.request({ key: asked.key ?? null, value: asked.value ?? null, via: operation.via ?? 1 });
    if (operation.f === 'admin') return operation.op ?? null;
    if (this.#generated !== null) return this.#generated.request(asked);
    const { subject } = this.#world;
    if (subject.operation !== undefined) return subject.operation(operation);
    const { f, key, value, expected } = operation;
    if (f === 'read') return { f, key };
    return f === 'cas' ? { f, key, value, expected } : { f, key, value };
  }

  /** The client node has answered, so its operation ends. Its next operation is scheduled as `what`. */
  completed(id: NodeId, reply: Reply, server: NodeId, what: number): void {
    const index = id - this.#world.plan.nodes - 1;
    const client = this.#clients[index] as Client;
    const operation = client.open;
    if (operation === null || reply.id !== client.requests) return;
    client.open = null;
    this.ended++;
    this.longestUs = Math.max(this.longestUs, this.#world.now - client.invokedUs);
    // The server that was asked in vain is known where there was nobody else to ask.
    const asked = server === 0 ? (pinnedServer(this.#world.subject, this.#world.plan, this.#world.asked, index) ?? 0) : server;
    this.#complete(index, client, operation, reply, asked);
    if (reply.outcome === 'ok' && operation.f !== 'admin') {
      // The answer says what it is: some protocols know no stale reads, and promise more than was asked.
      if (this.#plan.staleReads && operation.f === 'read' && (reply.mode ?? 'stale') === 'stale')
        this.staleReads.push({ row: client.row, minRevision: operation.minRevision ?? 0 });
      if (reply.revision !== undefined && reply.revision > client.revision) client.revision = reply.revision;
      this.acknowledged++;
      if (client.invokedUs >= this.freshSinceUs) this.acknowledgedFresh++;
      if (operation.f !== 'read' && reply.revision !== undefined && reply.revision > this.acknowledgedRevision)
        this.acknowledgedRevision = reply.revision;
      if (operation.f === 'read') client.seen = reply.value ?? null;
      else if (operation.f === 'write') client.seen = operation.value;
    }
    if (this.#generated?.asksFinalQuestions === true) this.#world.schedule(this.#world.now, what, index);
    else if (this.#alone || this.#plan.planned === undefined || this.#generated?.prepares === true)
      this.#world.schedule(this.#pause(client), what, index);
    else if (client.waiting.length > 0 && (client.waiting[0] as PlannedOperation).atUs <= this.#world.now)
      this.#world.schedule(this.#world.now, what, index);
    this.#callbacks?.get(operation)?.(reply);
  }

  #complete(index: number, client: Client, operation: PlannedOperation, reply: Reply, server: NodeId): void {
    const generated = this.#generated;
    const asked: Operation = operation.f === 'call' ? told(operation) : operation;
    const completion = generated === null ? completionOf(asked, reply) : generated.completion(reply);
    if (client.row !== NONE) this.#record(completion.outcome, client.process, asked, completion, server);
    if (completion.outcome === 'info') client.process = this.#processes++;
    generated?.completed(index, asked, completion);
  }

  /** All records have all fields, because objects of one shape are faster. */
  #record(
    phase: 'invoke' | Outcome,
    process: number,
    { f, key }: Operation,
    answer: Partial<Completion>,
    server: NodeId,
    via?: NodeId,
  ): void {
    const { value, revision, code } = answer;
    const node = server > 0 ? this.#names[server - 1] : undefined;
    const timeNs = this.#world.now * 1000;
    // The history knows the key of an open operation.
    const asked = phase === 'invoke' ? key : undefined;
    this.#history.add({
      type: 'op',
      seq: this.#seq++,
      timeNs,
      phase,
      process,
      f,
      key: asked,
      value,
      node,
      revision,
      code,
    } as OperationRecord);
    if (this.#observer === null) return;
    const half = Object.entries({ phase, process, f, key, value, server, revision, code }).filter(([, field]) => field !== undefined);
    this.#observer.operation?.(Object.fromEntries(half) as unknown as OperationHalf, via);
  }

  history(): History {
    return this.#history.build();
  }
}

/** The operation as the history has it. */
function told({ f, key, value, expected, op }: PlannedOperation): Operation {
  if (f === 'call') return op as unknown as Operation;
  if (f === 'read') return { f, key };
  return { f, key, value: f === 'cas' ? [expected, value] : value };
}

function completionOf({ f }: Operation, { outcome, value = null, revision, code }: Reply): Completion {
  return { outcome, value: outcome === 'ok' && f !== 'write' ? value : undefined, revision, code } as Completion;
}
