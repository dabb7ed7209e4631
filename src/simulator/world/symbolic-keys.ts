/**
 * The numbers of the keys that servers use, as their hosts keep them (crypto/keyring): the key with which each server
 * signs, and the keys that each reader accepts. A reader accepts a new key if the newest key that it knows of that
 * server vouches for it. The previous key stays valid for a grace period. Every server begins with key 0.
 */
import { getOrCreate, type NodeId } from '../../base/core/index.ts';

interface Known {
  readonly number: number;
  /** Refused from then on; Infinity for the newest. */
  untilUs: number;
}

const first = (): Known[] => [{ number: 0, untilUs: Number.POSITIVE_INFINITY }];

export class SymbolicKeys {
  /** False until a server changes its key. Until then no look-up is needed. */
  changed = false;
  /** The number of proofs that were refused only because of the number of their key. */
  refused = 0;
  readonly #graceUs: number;
  readonly #own = new Map<NodeId, Known[]>();
  /** By reader, then by signer. */
  readonly #others = new Map<NodeId, Map<NodeId, Known[]>>();

  constructor(graceUs: number) {
    this.#graceUs = graceUs;
  }

  /** The number of the key with which `node` signs. */
  current(node: NodeId): number {
    return this.#own.get(node)?.at(-1)?.number ?? 0;
  }

  /** The host of `reader` learns that `node` has a new key. The key `by` made the proof. */
  told(reader: NodeId, node: NodeId, number: number, by: number, nowUs: number): void {
    const known = this.#known(reader, node);
    const newest = known.at(-1) as Known;
    if (number <= newest.number || (reader !== node && by !== newest.number)) return;
    newest.untilUs = nowUs + this.#graceUs;
    known.push({ number, untilUs: Number.POSITIVE_INFINITY });
    this.changed = true;
  }

  #known(reader: NodeId, node: NodeId): Known[] {
    const of = reader === node ? this.#own : getOrCreate(this.#others, reader, () => new Map<NodeId, Known[]>());
    return getOrCreate(of, node, first);
  }

  /** The server restarted. Its host keeps its own secrets and forgets the announcements of other servers. */
  restarted(node: NodeId): void {
    this.#others.delete(node);
  }

  /** Returns whether `reader` accepts this key of `signer`. */
  counts(reader: NodeId, signer: NodeId, number: number, nowUs: number): boolean {
    if (!this.changed) return true;
    const found = this.#known(reader, signer).find((known) => known.number === number);
    const counts = found !== undefined && nowUs < found.untilUs;
    if (!counts) this.refused++;
    return counts;
  }
}
