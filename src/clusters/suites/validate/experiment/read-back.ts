/**
 * Measures convergence after the writes have stopped, by reading keys back through every node until all nodes return
 * the same possible value. A read that misses proves that the node was stale when the read began. A read that returns
 * the value proves that the node had it when the read ended.
 */
import type { Convergence } from '../convergence.ts';
import type { Clients, Read } from './clients.ts';
import { sleep } from './driver.ts';
import type { Expected } from './ledger.ts';
import { all, type Task } from './tasks.ts';

export interface ReadBackOptions {
  /** The time in which every node must answer, and must have every value. Reading goes on while there are keys that nobody asked for. */
  readonly limitMs: number;
  /** False if the first wrong answer settles a key, because it breaks linearizability already. */
  readonly waitsForReplicas: boolean;
  /** True if nodes may refuse reads as long as one of them answers. */
  readonly mayRefuseReads: boolean;
}

interface Progress {
  /** Keys that nobody is reading at the moment. */
  queue: number[];
  /** The node's answer for each key that it has returned a possible value of. */
  readonly answers: Map<number, Read>;
  /** The keys for which its newest answer was wrong. */
  readonly missed: Set<number>;
  /** True if its newest read failed. */
  refuses: boolean;
}

/** The pause after a read that missed. It grows with the wait, which keeps the relative error and the load small. */
const pollPauseMs = (waitedMs: number): number => Math.min(500, Math.max(5, waitedMs / 20));

export class ReadBack {
  readonly #clients: Clients;
  readonly #options: ReadBackOptions;
  readonly #possible: Expected;
  readonly #nodes: ReadonlyMap<string, Progress>;
  readonly #startMs: number;
  #staleMs = 0;
  #seenMs = 0;
  #lastNode: string | null = null;

  constructor(clients: Clients, possible: Expected, options: ReadBackOptions) {
    this.#clients = clients;
    this.#options = options;
    this.#possible = possible;
    this.#nodes = new Map(clients.nodes.map((node) => [node, { queue: [], answers: new Map(), missed: new Set(), refuses: false }]));
    this.#startMs = clients.driver.nowMs();
  }

  *run(): Task<Convergence> {
    const keys = [...this.#possible.keys()];
    yield* this.#readUntilAgreed(keys);
    // A replica that was still catching up may have damaged the keys that were read before. Confirming them is not timed.
    const [staleMs, seenMs] = [this.#staleMs, this.#seenMs];
    const progresses = [...this.#nodes.values()];
    const isEarly = (key: number): boolean => progresses.some(({ answers }) => (answers.get(key)?.beganMs ?? staleMs) < staleMs);
    if (staleMs > 0 && this.#result().convergedMs !== null) yield* this.#readUntilAgreed(keys.filter(isEarly));
    if (this.#staleMs === staleMs && seenMs > 0) this.#seenMs = seenMs;
    return this.#result();
  }

  *#readUntilAgreed(keys: readonly number[]): Task {
    const { driver } = this.#clients;
    for (let open = keys; open.length > 0 && !driver.aborted; ) {
      const isLast = this.#isLate(driver.nowMs());
      for (const progress of this.#nodes.values()) {
        progress.queue = open.toReversed();
        for (const key of open) progress.answers.delete(key);
      }
      const readers = (node: string) =>
        Array.from({ length: Math.min(open.length, driver.concurrency(node, driver.hasLocalReads)) }, () => this.#reader(node));
      yield* all(this.#clients.nodes.flatMap(readers));
      open = open.filter((key) => this.#isDisputed(key));
      for (const key of open) this.#noteDispute(key);
      if (isLast || this.#unread().length > 0) return;
      if (open.length > 0) yield* sleep(driver, pollPauseMs(driver.nowMs() - this.#startMs));
    }
  }

  *#reader(node: string): Task {
    const { driver } = this.#clients;
    const progress = this.#nodes.get(node) as Progress;
    while (progress.queue.length > 0 && !driver.aborted) {
      const key = progress.queue.pop() as number;
      const read = yield* this.#clients.read(node, key, 'local');
      progress.refuses = !read.answered;
      if (read.answered && this.#possible.get(key)?.has(read.value) === true) {
        progress.answers.set(key, read);
        progress.missed.delete(key);
        [this.#seenMs, this.#lastNode] = [read.endedMs, node];
        continue;
      }
      const isLate = this.#isLate(read.beganMs);
      if (read.answered) {
        progress.missed.add(key);
        this.#staleMs = Math.max(this.#staleMs, read.beganMs);
        if (isLate || !this.#options.waitsForReplicas) continue;
      } else if (isLate || (this.#options.mayRefuseReads && this.#isReadThroughAny())) return;
      progress.queue.unshift(key);
      yield* sleep(driver, Math.max(read.answered ? 0 : 50, pollPauseMs(read.endedMs - this.#startMs)));
    }
  }

  #isLate(atMs: number): boolean {
    return atMs - this.#startMs > this.#options.limitMs;
  }

  #answersFor(key: number): Read[] {
    return [...this.#nodes.values()].flatMap(({ answers }) => answers.get(key) ?? []);
  }

  #isDisputed(key: number): boolean {
    let first: Read | undefined;
    for (const { answers } of this.#nodes.values()) {
      const answer = answers.get(key);
      first ??= answer;
      if (answer !== undefined && answer.value !== first?.value) return true;
    }
    return false;
  }

  /** A write with an unknown outcome may arrive at any time, so only two acknowledged values show that a node was stale. */
  #noteDispute(key: number): void {
    const reads = this.#answersFor(key).filter(({ value }) => this.#clients.ledger.writeOf(value)?.outcome === 'ok');
    if (new Set(reads.map(({ value }) => value)).size > 1)
      this.#staleMs = Math.max(this.#staleMs, Math.min(...reads.map(({ beganMs }) => beganMs)));
  }

  #hasAnsweredAll({ answers, missed }: Progress): boolean {
    return answers.size + missed.size >= this.#possible.size;
  }

  #isReadThroughAny(): boolean {
    return [...this.#nodes.values()].some((progress) => this.#hasAnsweredAll(progress));
  }

  /** The nodes that have not answered for every key, or whose wrong answers may be outdated because they stopped answering. */
  #unread(): string[] {
    if (this.#options.mayRefuseReads && this.#isReadThroughAny()) return [];
    const isRead = (progress: Progress): boolean => this.#hasAnsweredAll(progress) && !(progress.refuses && progress.missed.size > 0);
    return [...this.#nodes].filter(([, progress]) => !isRead(progress)).map(([node]) => node);
  }

  #result(): Convergence {
    const { ledger } = this.#clients;
    const keys = [...this.#possible.keys()];
    const acknowledged = [...this.#possible.values()].filter((values) => !values.has(null)).length;
    const known = { acknowledged, lastAckMs: ledger.acknowledged.at(-1)?.endedMs ?? 0, staleMs: this.#staleMs };
    const failed = { ...known, convergedMs: null, lastNode: null, undecided: null };
    const missing = this.#missing(acknowledged);
    if (missing !== null) return { ...failed, ...missing };
    const unread = this.#unread();
    if (unread.length > 0) return { ...failed, undecided: `the values could not be read back through ${unread.join(', ')}`, unread };
    const disputed = keys.filter((key) => this.#isDisputed(key));
    if (disputed.length > 0)
      return { ...failed, missing: `the nodes disagree about ${disputed.length} of ${keys.length} keys`, cause: 'diverged' };
    const refusing = [...this.#nodes].filter(([, progress]) => !this.#hasAnsweredAll(progress)).map(([node]) => node);
    return { ...known, convergedMs: this.#seenMs, lastNode: this.#lastNode, undecided: null, unread: refusing };
  }

  #missing(acknowledged: number): Pick<Convergence, 'missing' | 'cause' | 'lastNode'> | null {
    const answering = [...this.#nodes].filter(([, { refuses }]) => !refuses);
    const [node, progress] = answering.find(([, { missed }]) => missed.size > 0) ?? [];
    if (node === undefined || progress === undefined) return null;
    const everywhere = this.#options.mayRefuseReads ? answering : [...this.#nodes];
    const lost = [...progress.missed].filter((key) => everywhere.every(([, { missed }]) => missed.has(key)));
    const keys = lost.length > 0 ? lost : [...progress.missed];
    const first = keys.reduce((one, other) => Math.min(one, other));
    const which = `${keys.length} of ${acknowledged} acknowledged writes, such as that of key ${this.#clients.driver.keyName(first)}`;
    if (lost.length > 0) return { missing: `no node returned ${which}`, cause: 'lost', lastNode: node };
    return { missing: `${node} never returned ${which}`, cause: 'behind', lastNode: node };
  }
}
