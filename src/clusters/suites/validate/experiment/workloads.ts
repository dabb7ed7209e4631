/** The clients that run throughout an experiment: one pinned to each node, and the load that the test asks for. */
import { Random } from '../../../../base/core/index.ts';
import type { Scenario } from '../../../../verdicts/scenario/index.ts';
import type { Clients } from './clients.ts';
import { sleep } from './driver.ts';
import { all, type Task } from './tasks.ts';

const PINNED_TURN_MS = 100;
/** A roaming client stays at a node that works for this many turns. */
const TURNS_PER_NODE = 5;
/** The pause of a client after every node has refused its write. */
const RETRY_MS = 100;
const MOST_SHARED_KEYS = 10;

export class Workloads {
  /** The acknowledged operations of the load. */
  readonly acknowledged = { reads: 0, writes: 0 };
  /** Set it to end all clients after their current operation. */
  stopped = false;
  readonly #clients: Clients;
  readonly #scenario: Scenario;
  readonly #sharedKeys: readonly number[];
  /** The keys of pinned clients that have a value. */
  readonly #singleWriterKeys: number[] = [];
  /** The operations of the load that are under way or acknowledged. */
  #begun = 0;

  constructor(clients: Clients, scenario: Scenario) {
    this.#clients = clients;
    this.#scenario = scenario;
    this.#sharedKeys = Array.from({ length: Math.min(scenario.workload.keys ?? 1, MOST_SHARED_KEYS) }, () => clients.newKey());
  }

  get #isOver(): boolean {
    return this.stopped || this.#clients.driver.aborted;
  }

  #node(place: number): string {
    const { nodes } = this.#clients;
    return nodes[place % nodes.length] as string;
  }

  /** Waits for a client's next turn, which all clients have at the same moments. One that fell behind does not catch up in a burst. */
  #pace(turnMs: number): Task {
    const { driver } = this.#clients;
    return sleep(driver, turnMs - ((driver.nowMs() + 1) % turnMs) + 1, () => this.stopped);
  }

  /** Writes new keys, shared keys and a key of its own through one node, and reads what all clients wrote. */
  *pinnedClient(node: string): Task {
    const clients = this.#clients;
    const random = new Random(this.#scenario.seed, 'pinned', clients.nodes.indexOf(node));
    const own = clients.newSingleWriterKey();
    const shared = (): number => random.pick(this.#sharedKeys);
    const singleWriter = (): number => (this.#singleWriterKeys.length === 0 ? own : random.pick(this.#singleWriterKeys));
    const newest = (): number => clients.ledger.acknowledged.at(-1)?.key ?? own;
    const turns = [
      { read: newest, write: () => own },
      { read: singleWriter, write: shared },
      { read: shared, write: () => clients.newKey() },
      { read: singleWriter, write: shared },
    ];
    for (let turn = 0; !this.#isOver; turn++) {
      const keys = turns[turn % turns.length] as (typeof turns)[number];
      yield* clients.read(node, keys.read(), 'pinned');
      if (this.#isOver) return;
      const { key, outcome } = yield* clients.write(node, clients.inTransition ? clients.newKey() : keys.write(), 'pinned');
      if (key === own && outcome === 'ok' && !this.#singleWriterKeys.includes(own)) this.#singleWriterKeys.push(own);
      yield* this.#pace(PINNED_TURN_MS * clients.driver.slowdown);
    }
  }

  /** Reads a key through every node before and after its first write, which shows a node that remembers that it was missing. */
  *missingKeys(): Task {
    const clients = this.#clients;
    const readThroughAll = (key: number): Task<unknown> => all(clients.nodes.map((node) => clients.read(node, key)));
    // A node may forget that when it writes the key itself, so two nodes take turns.
    for (let [turn, written] = [0, 0]; written < 2 && !this.#isOver; turn++) {
      const key = clients.newKey();
      yield* readThroughAll(key);
      if (this.#isOver) return;
      if ((yield* clients.write(this.#node(turn), key)).outcome === 'ok') {
        written++;
        yield* readThroughAll(key);
      }
      yield* this.#pace(PINNED_TURN_MS * clients.driver.slowdown);
    }
  }

  /** The scenario's own workload: writes of distinct keys if its keys are sequential, otherwise reads and writes of shared keys. */
  *load(): Task {
    const { clients, keyOrder } = this.#scenario.workload;
    const startMs = this.#clients.driver.nowMs();
    const client = (i: number): Task => (keyOrder === 'sequential' ? this.#writeDistinct(i, startMs) : this.#writeAndRead(i));
    yield* all(Array.from({ length: clients }, (_, i) => client(i)));
  }

  /** Reads the key that it has just written through another node, which is where a stale value shows. Only answers count as operations. */
  *#writeAndRead(client: number): Task {
    const { workload, seed } = this.#scenario;
    const { clients, operations, ratePerSecond = 100 } = workload;
    const random = new Random(seed, 'validate', client);
    const at = (place: number): string | null => (this.#clients.driver.placement === 'pinned' ? this.#node(place) : null);
    let [writesAt, readsAt] = [client, client];
    for (let turn = 0; !this.#isOver && this.#begun < operations; turn++) {
      if (turn % TURNS_PER_NODE === 0) readsAt = writesAt + 1 + random.below(Math.max(1, this.#clients.nodes.length - 1));
      const key = this.#clients.inTransition ? this.#clients.newKey() : random.pick(this.#sharedKeys);
      this.#begun += 2;
      const isWritten = (yield* this.#clients.write(at(writesAt), key)).outcome === 'ok';
      if (isWritten) this.acknowledged.writes++;
      else writesAt = this.#workingPlace(writesAt);
      if (this.#isOver) return;
      const { answered } = yield* this.#clients.read(at(readsAt), key);
      if (answered) this.acknowledged.reads++;
      else readsAt = writesAt;
      // A turn in which only the read is answered is repeated, or a cluster that refuses writes would use up the operations.
      this.#begun -= !isWritten ? 2 : answered ? 0 : 1;
      yield* this.#pace((2000 * clients) / ratePerSecond);
    }
  }

  /** Where to write after a failure at `place`: at the node that acknowledged last, or else at the next one. */
  #workingPlace(place: number): number {
    const { ledger, driver, nodes } = this.#clients;
    const { node = null, endedMs = 0 } = ledger.acknowledged.at(-1) ?? {};
    return node !== null && node !== this.#node(place) && driver.nowMs() - endedMs < 1000 ? nodes.indexOf(node) : place + 1;
  }

  /** Writes each key once. A write that fails is repeated through the other nodes, twice round. */
  *#writeDistinct(client: number, startMs: number): Task {
    const { driver, nodes } = this.#clients;
    const { operations, ratePerSecond = Number.POSITIVE_INFINITY } = this.#scenario.workload;
    let place = client;
    while (!this.#isOver && this.#begun < operations) {
      yield* sleep(driver, startMs + (this.#begun++ * 1000) / ratePerSecond - driver.nowMs(), () => this.stopped);
      const key = this.#clients.newKey();
      for (let tries = 1; tries <= 2 * nodes.length && !this.#isOver; tries++, place++) {
        if ((yield* this.#clients.write(driver.placement === 'pinned' ? this.#node(place) : null, key)).outcome === 'ok') {
          this.acknowledged.writes++;
          break;
        }
        if (tries === nodes.length) yield* sleep(driver, RETRY_MS);
      }
    }
  }
}
