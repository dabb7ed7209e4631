/** Waits until a map has what the other members had. A member that is new itself has nothing, so it compares with all that have the map. */
import type { NodeId } from '../../base/core/index.ts';
import type { SpreadingMessage } from '../../protocols/gossip/index.ts';

const BRANCHES = 16;
/** Comparisons at a time, after the first one has fetched the data. */
const WINDOW = 8;
/** A bucket that is written all the time never has equal digests. It counts as fetched after answers in this many rounds. */
const ROUNDS = 3;

export interface ExchangeLinks {
  send(to: NodeId, message: SpreadingMessage): void;
  /** This member's digests of the buckets of a branch. */
  digestsOf(branch: number): readonly number[];
}

/** Observes anti-entropy with one member, which does the actual transfer. */
class Comparison {
  /** The buckets that are not known to be here, with the other member's digest once it has arrived. */
  readonly #open = new Map<number, number | null>(Array.from({ length: BRANCHES * BRANCHES }, (_, bucket) => [bucket, null]));
  readonly #answeredRounds = new Map<number, Set<number>>();
  readonly #links: ExchangeLinks;
  readonly #member: NodeId;
  #round = 0;
  #hasProgress = false;
  hasEntries = false;

  constructor(links: ExchangeLinks, member: NodeId) {
    this.#links = links;
    this.#member = member;
    this.tick();
  }

  get isDone(): boolean {
    return this.#open.size === 0;
  }

  /** An empty list of digests differs from every map, so the member answers with the digests of all its buckets. */
  tick(): void {
    if (!this.#hasProgress && !this.isDone) {
      this.#round++;
      this.#links.send(this.#member, { type: 'digests', path: [], digests: [] });
    }
    this.#hasProgress = false;
  }

  /** Call it after the map has merged the message. */
  receive(message: Exclude<SpreadingMessage, { type: 'rumour' }>): void {
    const [branch = BRANCHES, leaf = 0] = message.path;
    if (branch >= BRANCHES) return;
    const before = this.#open.size;
    if (message.type === 'digests') {
      this.hasEntries ||= message.digests.some((digest) => digest !== 0);
      for (const [i, digest] of message.digests.entries())
        if (this.#open.has(branch * BRANCHES + i)) this.#open.set(branch * BRANCHES + i, digest);
    } else this.#answered(branch * BRANCHES + leaf);
    for (const [i, own] of this.#links.digestsOf(branch).entries()) {
      const theirs = this.#open.get(branch * BRANCHES + i);
      if (theirs === own || theirs === 0) this.#open.delete(branch * BRANCHES + i);
    }
    this.#hasProgress ||= this.#open.size < before;
  }

  #answered(bucket: number): void {
    const rounds = (this.#answeredRounds.get(bucket) ?? new Set<number>()).add(this.#round);
    this.#answeredRounds.set(bucket, rounds);
    if (rounds.size >= ROUNDS) this.#open.delete(bucket);
  }
}

export class FirstExchange {
  readonly #links: ExchangeLinks;
  readonly #comparisons = new Map<NodeId, Comparison>();

  constructor(links: ExchangeLinks) {
    this.#links = links;
  }

  /** Whether the entries of some member have arrived. */
  get hasEntries(): boolean {
    return [...this.#comparisons.values()].some(({ isDone, hasEntries }) => isDone && hasEntries);
  }

  /** Begins the comparisons that are due. Returns the members of `holders` whose entries are not all here. */
  advance(holders: readonly NodeId[]): readonly NodeId[] {
    const missing = holders.filter((member) => this.#comparisons.get(member)?.isDone !== true);
    for (const member of missing.slice(0, missing.length < holders.length ? WINDOW : 1))
      if (!this.#comparisons.has(member)) this.#comparisons.set(member, new Comparison(this.#links, member));
    return missing;
  }

  /** Asks again where nothing has arrived since the last call. */
  retry(holders: readonly NodeId[]): void {
    for (const member of holders) this.#comparisons.get(member)?.tick();
  }

  receive(from: NodeId, message: SpreadingMessage): void {
    if (message.type !== 'rumour') this.#comparisons.get(from)?.receive(message);
  }
}
