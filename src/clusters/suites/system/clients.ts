/**
 * The clients of a running system. Each takes operations from the generator, sends them to its node, records invocation
 * and completion, and keeps its pace. After an unknown outcome the client continues as a new process on a new
 * connection.
 */
import { checkFields, type OptionFields, type Random } from '../../../base/core/index.ts';
import { within } from '../../../base/node/timeout.ts';
import { type Completion, type Generator, type Operation, onlyReads } from '../../../verdicts/workloads/index.ts';
import type { RunningSystem, SystemClient } from '../../adapters/index.ts';
import { Deadlines } from './deadlines.ts';
import { breath, pause } from './pause.ts';
import type { Recorder } from './recorder.ts';

/** The time after the client's own time-out until Lightcone records the outcome as unknown. */
const GRACE_MS = 500;
const CONNECT_MS = 2000;
/** The delay before a client contacts a refusing node again. It doubles each time. */
const BACKOFF_MS = { first: 5, most: 200 };
/**
 * After this many operations a client yields to the event loop. Otherwise clients with synchronous operations (a toy
 * system in this process) would block the timers.
 */
const OPERATIONS_PER_BREATH = 32;
const IDLE_MS = 5;
/** At the end, this many clients per node read everything back or empty a queue. More would slow each other down. */
const READERS_PER_NODE = 2;
/**
 * The time allowed per acknowledged operation when everything is read back: three times what etcd took on a busy
 * machine.
 */
const READ_BACK_MS = 0.5;

export interface ClientsOptions {
  readonly running: RunningSystem;
  /** The kind of the workload. */
  readonly workload: string;
  readonly generator: Generator;
  readonly recorder: Recorder;
  readonly nodes: readonly string[];
  readonly clients: number;
  readonly placement: 'pinned' | 'roaming';
  readonly timeoutMs: number;
  /** The number of operations, for all clients together. */
  readonly operations: number;
  readonly ratePerSecond: number | undefined;
  readonly chance: Random;
}

const CLIENTS_FIELDS: OptionFields<ClientsOptions> = {
  running: 'refuse',
  workload: 'refuse',
  generator: 'refuse',
  recorder: 'refuse',
  nodes: 'refuse',
  clients: 'refuse',
  placement: 'refuse',
  timeoutMs: 'refuse',
  operations: 'refuse',
  ratePerSecond: 'refuse',
  chance: 'refuse',
};

/** Counts of a client that the trace does not show. */
export interface ClientCounts {
  /** Connections that failed. */
  refused: number;
  acknowledged: number;
  reconnected: number;
}

export class Clients {
  readonly options: ClientsOptions;
  readonly counts: ClientCounts = { refused: 0, acknowledged: 0, reconnected: 0 };
  readonly #deadlines: Deadlines;
  readonly #all: Client[];
  #begun = 0;

  constructor(options: ClientsOptions) {
    checkFields('Clients', options, CLIENTS_FIELDS);
    this.options = options;
    this.#deadlines = new Deadlines(() => options.recorder.nowMs());
    this.#all = Array.from({ length: options.clients }, (_, number) => new Client(options, number, this.#deadlines, this.counts));
  }

  /** Ends when the signal is aborted or all operations are used up. */
  async work(signal: AbortSignal): Promise<void> {
    await Promise.all(this.#all.map((client) => this.#loop(client, signal)));
  }

  /** The additional time for a read that returns everything that was written. */
  get readBackMs(): number {
    return Math.ceil(this.counts.acknowledged * READ_BACK_MS);
  }

  /** Performs the final operations on all clients at once. Reads go through every node. */
  async finish(signal: AbortSignal): Promise<void> {
    const eachMs = this.options.timeoutMs + this.readBackMs;
    const readers = READERS_PER_NODE * this.options.nodes.length;
    await Promise.all(
      this.#all.map((client) => client.finish(this.#nodesOf(client.number), { eachMs, readsAll: client.number < readers }, signal)),
    );
  }

  /**
   * The nodes that a client reads at the end. With at least as many clients as nodes it is one node; otherwise the nodes
   * are divided among the clients.
   */
  #nodesOf(client: number): readonly string[] {
    const { nodes, clients } = this.options;
    return clients >= nodes.length ? [nodes[client % nodes.length] as string] : nodes.filter((_, i) => i % clients === client);
  }

  async close(): Promise<void> {
    this.#deadlines.close();
    await Promise.all(this.#all.map((client) => client.close()));
  }

  async #loop(client: Client, signal: AbortSignal): Promise<void> {
    const { generator, operations, clients, ratePerSecond, chance, recorder } = this.options;
    const paceMs = ratePerSecond === undefined ? 0 : (clients * 1000) / ratePerSecond;
    let nextMs = recorder.nowMs() + (paceMs * chance.below(1000)) / 1000;
    let sinceBreath = 0;
    while (!signal.aborted && this.#begun < operations && recorder.failure === null) {
      const waitMs = nextMs - recorder.nowMs();
      if (paceMs > 0 && waitMs > 0) await pause(waitMs, signal);
      // A client that fell behind (a fault, a slow answer) does not make up for it in a burst.
      if (paceMs > 0) nextMs = Math.max(nextMs, recorder.nowMs() - paceMs) + (paceMs * (500 + chance.below(1000))) / 1000;
      if (signal.aborted || !(await client.connect(signal))) continue;
      const operation = this.#begun < operations ? generator.next(client.number) : null;
      if (operation === null) {
        await pause(IDLE_MS, signal);
        continue;
      }
      this.#begun++;
      await client.perform(operation, signal);
      if (++sinceBreath % OPERATIONS_PER_BREATH === 0) await breath();
    }
  }
}

class Client {
  readonly number: number;
  readonly #options: ClientsOptions;
  readonly #deadlines: Deadlines;
  readonly #counts: ClientCounts;
  #process: number;
  #place: number;
  #connection: SystemClient | null = null;
  #backoffMs = 0;
  #events = 0;

  constructor(options: ClientsOptions, number: number, deadlines: Deadlines, counts: ClientCounts) {
    this.number = number;
    this.#options = options;
    this.#deadlines = deadlines;
    this.#counts = counts;
    this.#process = number;
    this.#place = number % options.nodes.length;
  }

  get node(): string {
    return this.#options.nodes[this.#place] as string;
  }

  /** Returns false after a short delay if the node accepts no connection. */
  async connect(signal: AbortSignal): Promise<boolean> {
    if (this.#backoffMs > 0) await pause(this.#backoffMs, signal);
    if (this.#connection !== null) return true;
    const { running, timeoutMs, workload } = this.#options;
    const name = `client-${this.number + 1}`;
    try {
      const opening = running.client({ workload, node: this.node, name, timeoutMs });
      this.#connection = await within(opening, CONNECT_MS, () => {
        opening.then((late) => late.close()).catch(() => undefined);
        return Promise.reject(new Error('no connection in time'));
      });
      return true;
    } catch {
      this.#counts.refused++;
      this.#failed();
      return false;
    }
  }

  async perform(operation: Operation, signal: AbortSignal, timeoutMs = this.#options.timeoutMs): Promise<Completion> {
    const { recorder, generator, clients } = this.#options;
    const connection = this.#connection as SystemClient;
    recorder.invoke(this.#process, operation, this.node);
    let asked: Promise<Completion>;
    try {
      asked = connection.invoke(operation, timeoutMs);
    } catch (error) {
      asked = Promise.reject(error);
    }
    const completion = await this.#deadlines.answer(asked, timeoutMs + GRACE_MS);
    recorder.complete(this.#process, operation.f, completion);
    generator.completed(this.number, operation, completion);
    if (completion.outcome === 'ok') this.#counts.acknowledged++;
    if (operation.f === 'poll' && completion.outcome === 'ok') this.#notified(completion);
    if (completion.outcome === 'info') {
      this.#process += clients;
      this.#counts.reconnected++;
      this.#events = 0;
      await this.disconnect();
    }
    // A fail without a code is an answer (a comparison that did not hold); with one, the node does not serve.
    if (completion.outcome === 'info' || (completion.outcome === 'fail' && completion.code !== undefined)) this.#failed();
    else this.#backoffMs = 0;
    if (signal.aborted) this.#backoffMs = 0;
    return completion;
  }

  /**
   * Performs the final operations until there are none left, each read through each of `nodes`. A failed read is
   * repeated until the signal is aborted.
   */
  async finish(
    nodes: readonly string[],
    { eachMs, readsAll }: { readonly eachMs: number; readonly readsAll: boolean },
    signal: AbortSignal,
  ): Promise<void> {
    for (let operation = this.#last(signal); operation !== null; operation = this.#last(signal)) {
      if (!readsAll && (operation.f === 'dequeue' || (operation.f === 'read' && operation.key === undefined))) return;
      const through = onlyReads(operation) ? nodes : nodes.slice(0, 1);
      for (const node of through) {
        await this.#moveTo(node);
        let done = false;
        while (!done && !signal.aborted) {
          if (!(await this.connect(signal))) {
            if (this.node !== node) await this.#moveTo(node);
            continue;
          }
          const { outcome, code } = await this.perform(operation, signal, eachMs);
          done = outcome === 'ok' || (outcome === 'fail' && code === undefined) || !onlyReads(operation);
          if (!done) await this.#moveTo(node);
        }
      }
    }
  }

  async disconnect(): Promise<void> {
    const connection = this.#connection;
    this.#connection = null;
    // Not awaited: a connection to a node that stands still may take for ever to close.
    connection?.close().catch(() => undefined);
  }

  async close(): Promise<void> {
    const connection = this.#connection;
    this.#connection = null;
    if (connection !== null) await within(connection.close(), CONNECT_MS, () => undefined).catch(() => undefined);
  }

  #last(signal: AbortSignal): Operation | null {
    return signal.aborted ? null : this.#options.generator.last(this.number);
  }

  async #moveTo(node: string): Promise<void> {
    const place = this.#options.nodes.indexOf(node);
    if (place === this.#place) return;
    await this.disconnect();
    this.#place = place;
  }

  #failed(): void {
    this.#backoffMs = Math.min(BACKOFF_MS.most, Math.max(BACKOFF_MS.first, this.#backoffMs * 2));
    if (this.#options.placement !== 'roaming' || this.#options.nodes.length === 1) return;
    this.disconnect();
    this.#place = (this.#place + 1) % this.#options.nodes.length;
  }

  #notified({ value, revision }: Completion): void {
    if (!Array.isArray(value)) return;
    // A new connection begins anew: what it is told from then on is another subscription.
    const subscription = `client-${this.number + 1}/${this.#process}`;
    if (revision !== undefined) this.#events = revision - value.length;
    for (const item of value) this.#options.recorder.record({ type: 'event', subscription, index: this.#events++, value: item });
  }
}
