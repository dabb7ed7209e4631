/**
 * What the clients ask about one partition. Keys that every node knows are overwritten by one side, and by both sides
 * in either order, and then left alone, so that the read-back shows what the heal made of them. Values of each side are
 * asked for at the others, which shows whether the partition separates them at all.
 */
import type { Window } from '../partition-evidence.ts';
import type { Clients } from './clients.ts';
import { sleep } from './driver.ts';
import type { Write } from './ledger.ts';
import { ReadBack } from './read-back.ts';
import { all, type Task } from './tasks.ts';

const RETRY_MS = 200;
/** The time for a cluster to recover from the previous fault. The next one begins then in any case. */
const PREPARE_MS = 15_000;

export class PartitionProbe {
  /** The time that the keys took to reach every node before the partition. Infinite if they did not. */
  lagMs = Number.POSITIVE_INFINITY;
  readonly #clients: Clients;
  readonly #keys: { readonly majorityOnly: number; readonly majorityFirst: number; readonly minorityFirst: number };
  /** For each node, a key that only it will overwrite. */
  readonly #ownKeys: ReadonlyMap<string, number>;

  constructor(clients: Clients) {
    this.#clients = clients;
    this.#keys = { majorityOnly: clients.newKey(), majorityFirst: clients.newKey(), minorityFirst: clients.newKey() };
    this.#ownKeys = new Map(clients.nodes.map((node) => [node, clients.newKey()]));
  }

  get keys(): number[] {
    return [...Object.values(this.#keys), ...this.#ownKeys.values()];
  }

  /** Writes the keys, and waits until every node has returned them. */
  *prepare(mayRefuseReads: boolean): Task {
    const clients = this.#clients;
    const { driver, nodes } = clients;
    const endMs = driver.nowMs() + PREPARE_MS;
    const [first, ...others] = this.keys as [number, ...number[]];
    while (!(yield* clients.writeThroughAny(nodes, first))) {
      if (driver.aborted || driver.nowMs() >= endMs) return;
      yield* sleep(driver, RETRY_MS);
    }
    yield* all(others.map((key) => clients.writeThroughAny(nodes, key)));
    const readBack = new ReadBack(clients, clients.ledger.expected(this.keys), {
      limitMs: endMs - driver.nowMs(),
      waitsForReplicas: true,
      mayRefuseReads,
    });
    const startMs = driver.nowMs();
    const { convergedMs, staleMs } = yield* readBack.run();
    if (convergedMs !== null) this.lagMs = staleMs === 0 ? 0 : convergedMs - startMs;
  }

  /** Tries until `endMs` to write through the majority. Then reads that key through every node, and returns true. */
  *awaitMajority(majority: readonly string[], endMs: number): Task<boolean> {
    const { driver } = this.#clients;
    const startMs = driver.nowMs();
    // Every refused write has an unknown outcome, which makes the history harder to check: the pauses grow.
    while (!(yield* this.#clients.writeThroughAny(majority, this.#keys.majorityFirst))) {
      if (driver.aborted || driver.nowMs() >= endMs) return false;
      yield* sleep(driver, Math.min(endMs - driver.nowMs(), Math.max(RETRY_MS, (driver.nowMs() - startMs) / 5)));
    }
    yield* this.readThroughAll([this.#keys.majorityFirst]);
    return true;
  }

  /** `majority` is empty if it acknowledges nothing. */
  *writeOnAllSides(majority: readonly string[], others: readonly string[]): Task {
    const clients = this.#clients;
    const { majorityOnly, majorityFirst, minorityFirst } = this.#keys;
    yield* all<unknown>([
      ...others.flatMap((node) => [clients.write(node, majorityFirst), clients.write(node, minorityFirst)]),
      ...[...this.#ownKeys].map(([node, key]) => clients.write(node, key)),
    ]);
    yield* all([majorityOnly, minorityFirst].map((key) => clients.writeThroughAny(majority, key)));
  }

  /** Reads the first and the last write that each node acknowledged within the window, through the nodes that answer. */
  *lookForCrossings(window: Window): Task {
    const writes = this.#clients.nodes.flatMap((node) => {
      const own = this.#writtenOnce(window).filter((write) => write.node === node);
      return [...own.slice(0, 1), ...own.slice(1).slice(-1)];
    });
    const answering = this.#clients.nodes.filter((node) => !this.#clients.silent.has(node));
    yield* all(writes.flatMap(({ key, node: at }) => answering.filter((node) => node !== at).map((node) => this.#clients.read(node, key))));
  }

  /** Overwrites keys of the partition while the replicas may still be exchanging them: each node one that the next node wrote. */
  *overwriteAfterHeal(window: Window): Task {
    const { nodes } = this.#clients;
    const writes = this.#writtenOnce(window);
    const keyFor = (i: number): number | undefined => writes.findLast(({ node }) => node === nodes[(i + 1) % nodes.length])?.key;
    yield* all(nodes.map((node, i) => this.#clients.write(node, keyFor(i) ?? this.#clients.newKey())));
  }

  *readThroughAll(keys: readonly number[]): Task {
    yield* all(keys.flatMap((key) => this.#clients.nodes.map((node) => this.#clients.read(node, key))));
  }

  #writtenOnce({ fromMs, untilMs }: Window): Write[] {
    const { ledger } = this.#clients;
    return ledger.acknowledged.filter(({ key, beganMs, endedMs }) => beganMs >= fromMs && endedMs < untilMs && ledger.countOf(key) === 1);
  }
}
