/**
 * The executing part of a replica: the state machine, the table with each client's last request and reply (OSDI 1999,
 * 4.1: exactly once), and the current position. All of it is part of the agreed state, and checkpoints contain its
 * digest.
 */
import type { NodeId, StateMachine, Value, Writer } from '../../base/core/index.ts';
import { callMachine, type MachineResult, machineFailure, machineInput, rememberedAnswer } from '../../base/ordering/index.ts';
import type { PbftRequest } from './batch.ts';

export interface LastReply {
  readonly timestamp: number;
  readonly value: Value;
  /** The position at which the request was executed. */
  readonly position: number;
}

/** The reply to a request for which the table has no room. */
export const noRoom: Value = { error: 'LC_OVERLOADED' };

export class Service {
  readonly machine: StateMachine;
  readonly maxClients: number;
  /** The number of executed requests, null requests included. It is the position in the agreed order. */
  position = 0;
  #clients = new Map<NodeId, LastReply>();
  /** The newest state of the machine that could be encoded. Not encoded: it matters only if a later one cannot be. */
  #base: { readonly machine: Value } | null = null;
  /** The operations that were applied since `#base`. Not encoded: as `#base`. */
  #sinceBase: Value[] = [];

  constructor(machine: StateMachine, maxClients: number) {
    this.machine = machine;
    this.maxClients = maxClients;
  }

  last(client: NodeId): LastReply | undefined {
    return this.#clients.get(client);
  }

  /** Takes the next position and executes the request there. Null executes nothing. Returns the reply to the client. */
  execute(request: PbftRequest | null): Value {
    this.position++;
    if (request === null) return null;
    const { client, timestamp } = request;
    if (this.#clients.size >= this.maxClients && !this.#clients.has(client)) return noRoom;
    const value = this.#apply(request);
    this.#clients.set(client, { timestamp, value, position: this.position });
    return value;
  }

  #apply({ op, bundle }: PbftRequest): Value {
    if (!bundle || !Array.isArray(op)) return rememberedAnswer(this.#applyOne(op));
    return (op as readonly Value[])
      .map((one) => this.#applyOne(one))
      .map(({ value, problem }) => (problem === null ? value : machineFailure));
  }

  #applyOne(op: Value): MachineResult {
    this.#base ??= { machine: callMachine('snapshot', () => this.machine.snapshot()).value };
    this.#sinceBase.push(op);
    return callMachine('result', () => this.machine.apply(machineInput(op)));
  }

  /**
   * The snapshot for a checkpoint, without which the replicas cannot go on. If the state of the machine cannot be encoded, it has
   * the newest state that could, and in `replay` the operations since then.
   */
  checkpoint(): Value {
    const { value, problem } = callMachine('snapshot', () => this.snapshot());
    if (problem === null) {
      this.#base = value as { readonly machine: Value };
      this.#sinceBase = [];
      return value;
    }
    return { position: this.position, machine: this.#base?.machine ?? null, replay: [...this.#sinceBase], clients: this.#table() };
  }

  /** Returns `{ position, machine, clients: [[client, timestamp, value, position], ...] }`, with clients ascending. */
  snapshot(): Value {
    return { position: this.position, machine: this.machine.snapshot(), clients: this.#table() };
  }

  #table(): Value {
    return [...this.#clients]
      .sort((a, b) => a[0] - b[0])
      .map(([client, { timestamp, value, position }]) => [client, timestamp, value, position]);
  }

  restore(snapshot: Value): void {
    const { position, machine, replay, clients } = snapshot as unknown as {
      readonly position: number;
      readonly machine: Value;
      readonly replay?: readonly Value[];
      readonly clients: readonly (readonly [NodeId, number, Value, number])[];
    };
    this.position = position;
    // The machine may change what it is given, and the checkpoint must keep its digest.
    this.machine.restore(machineInput(machine));
    this.#base = { machine };
    this.#sinceBase = [];
    for (const op of replay ?? []) this.#applyOne(op);
    this.#clients = new Map(clients.map(([client, timestamp, value, at]) => [client, { timestamp, value, position: at }]));
  }

  clone(): Service {
    const copy = new Service(this.machine.clone(), this.maxClients);
    copy.position = this.position;
    copy.#base = this.#base;
    copy.#sinceBase = [...this.#sinceBase];
    copy.#clients = new Map(this.#clients);
    return copy;
  }

  encode(w: Writer): void {
    w.uint(this.position);
    this.machine.encode(w);
    w.value(this.#table());
  }
}
