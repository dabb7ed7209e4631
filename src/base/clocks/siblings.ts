/**
 * The values of one key in a store, with a dotted version vector for them (Preguiça et al. 2012; Almeida et al. 2014).
 * Clients write through servers, and only servers have entries, however many clients there are. A write replaces what its
 * client had read, and stays beside what it had not.
 */
import type { VersionVector } from './version-vector.ts';

/** The writes through one server. */
export interface SiblingEvents<V> {
  /** How many writes came through this server. */
  readonly count: number;
  /** The values of its last writes that nothing has replaced, the newest first. */
  readonly values: readonly V[];
}

export class Siblings<V> {
  readonly #servers: ReadonlyMap<string, SiblingEvents<V>>;

  constructor(servers: ReadonlyMap<string, SiblingEvents<V>> = new Map()) {
    this.#servers = servers;
  }

  /** The writes by server, for sending and storing. The constructor accepts them. */
  get events(): ReadonlyMap<string, SiblingEvents<V>> {
    return this.#servers;
  }

  /** The current values. Several values come from concurrent writes. */
  get values(): readonly V[] {
    return [...this.#servers.values()].flatMap(({ values }) => values);
  }

  /** The context that a client must send with its next write. */
  get context(): VersionVector {
    return new Map([...this.#servers].map(([server, { count }]) => [server, count]));
  }

  /** A write through `server` by a client that had read `context` (empty: nothing). */
  write(server: string, context: VersionVector, value: V): Siblings<V> {
    const servers = new Map<string, SiblingEvents<V>>();
    for (const [id, { count, values }] of this.#servers) {
      // The client may have read from a server that knows more than this one.
      const read = context.get(id) ?? 0;
      servers.set(id, { count: Math.max(count, read), values: unread(count, values, read) });
    }
    for (const [id, count] of context) if (!servers.has(id)) servers.set(id, { count, values: [] });
    const own = servers.get(server) ?? { count: 0, values: [] };
    servers.set(server, { count: own.count + 1, values: [value, ...own.values] });
    return new Siblings(servers);
  }

  /** Merges the siblings of two servers, in any order and any number of times. */
  merge(other: Siblings<V>): Siblings<V> {
    const servers = new Map(this.#servers);
    for (const [id, theirs] of other.#servers) {
      const ours = servers.get(id);
      servers.set(id, ours === undefined ? theirs : mergeEvents(ours, theirs));
    }
    return new Siblings(servers);
  }
}

/** The values whose number is above `read`. */
const unread = <V>(count: number, values: readonly V[], read: number): readonly V[] => values.slice(0, Math.max(0, count - read));

/** Of the values that both know, those are left that both still have. */
function mergeEvents<V>(a: SiblingEvents<V>, b: SiblingEvents<V>): SiblingEvents<V> {
  const [more, less] = a.count >= b.count ? [a, b] : [b, a];
  return { count: more.count, values: more.values.slice(0, more.count - less.count + less.values.length) };
}
