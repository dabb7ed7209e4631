/**
 * Finds the identifiers whose tokens all occur in a row. It is a trie of token hashes in typed arrays, with about 40 bytes for each
 * node. At each node a search tries the node's children or the row's tokens, whichever are fewer. A hash collision only adds a match.
 */
import { NumberList } from '../number-list.ts';

const [ROOT, NONE] = [0, -1];
const COMPARED_ENTRIES = 64;

/** 52 bits, from two multiplicative hashes. */
function hashToken(token: string): number {
  let [low, high] = [0x811c9dc5, 0x9e3779b9];
  for (let i = 0; i < token.length; i++) {
    low = Math.imul(low ^ token.charCodeAt(i), 0x01000193);
    high = Math.imul(high ^ (high >>> 15) ^ token.charCodeAt(i), 0x85ebca6b);
  }
  return (high >>> 12) * 2 ** 32 + (low >>> 0);
}

export class IdentifierIndex {
  readonly #parents = new NumberList(Int32Array);
  readonly #hashes = new NumberList(Float64Array);
  readonly #childCounts = new NumberList(Int32Array);
  readonly #lastChildren = new NumberList(Int32Array);
  readonly #siblings = new NumberList(Int32Array);
  /** For each node, the last identifier that ends there. */
  readonly #lastEntries = new NumberList(Int32Array);
  /** For each identifier, the previous identifier with the same tokens. */
  readonly #previousEntries = new NumberList(Int32Array);
  /** Open addressing, from a parent and a hash to the child. ROOT marks a free slot. */
  #slots = new Int32Array(1024);

  constructor() {
    this.#appendNode(NONE, 0, NONE);
  }

  #appendNode(parent: number, hash: number, sibling: number): number {
    this.#parents.push(parent);
    this.#hashes.push(hash);
    this.#childCounts.push(0);
    this.#lastChildren.push(NONE);
    this.#siblings.push(sibling);
    this.#lastEntries.push(NONE);
    return this.#parents.length - 1;
  }

  #slotOf(parent: number, hash: number): number {
    const mask = this.#slots.length - 1;
    const mixed = Math.imul(hash ^ Math.imul(parent, 0x9e3779b1), 0xc2b2ae35);
    for (let slot = (mixed ^ (mixed >>> 16)) & mask; ; slot = (slot + 1) & mask) {
      const node = this.#slots[slot] as number;
      if (node === ROOT || (this.#parents.at(node) === parent && this.#hashes.at(node) === hash)) return slot;
    }
  }

  #ensureChild(parent: number, hash: number): number {
    const slot = this.#slotOf(parent, hash);
    if (this.#slots[slot] !== ROOT) return this.#slots[slot] as number;
    const child = this.#appendNode(parent, hash, this.#lastChildren.at(parent));
    this.#slots[slot] = child;
    this.#lastChildren.set(parent, child);
    this.#childCounts.set(parent, this.#childCounts.at(parent) + 1);
    if (2 * child > this.#slots.length) {
      this.#slots = new Int32Array(2 * this.#slots.length);
      for (let node = 1; node <= child; node++) this.#slots[this.#slotOf(this.#parents.at(node), this.#hashes.at(node))] = node;
    }
    return child;
  }

  /** Identifiers are numbered from 0, in the order in which they are added. Returns false if a recent identifier makes this one redundant. */
  add(tokens: readonly string[], isEquivalent: (identifier: number) => boolean = () => false): boolean {
    let node = ROOT;
    for (const token of tokens) node = this.#ensureChild(node, hashToken(token));
    for (let entry = this.#lastEntries.at(node), left = COMPARED_ENTRIES; entry !== NONE && left > 0; left--) {
      if (isEquivalent(entry)) return false;
      entry = this.#previousEntries.at(entry);
    }
    this.#previousEntries.push(this.#lastEntries.at(node));
    this.#lastEntries.set(node, this.#previousEntries.length - 1);
    return true;
  }

  #childrenAmong(node: number, hashes: ReadonlyMap<number, string>): readonly number[] {
    if (this.#childCounts.at(node) > hashes.size)
      return [...hashes.keys()].map((hash) => this.#slots[this.#slotOf(node, hash)] as number).filter((child) => child !== ROOT);
    const children: number[] = [];
    for (let child = this.#lastChildren.at(node); child !== NONE; child = this.#siblings.at(child))
      if (hashes.has(this.#hashes.at(child))) children.push(child);
    return children;
  }

  search(tokens: Iterable<string>, visit: (identifier: number, tokens: readonly string[]) => void): void {
    const hashes = new Map<number, string>();
    for (const token of tokens) hashes.set(hashToken(token), token);
    const pending = [ROOT];
    for (let node = pending.pop(); node !== undefined; node = pending.pop()) {
      for (const child of this.#childrenAmong(node, hashes)) pending.push(child);
      if (this.#lastEntries.at(node) === NONE) continue;
      const path: string[] = [];
      for (let at = node; at !== ROOT; at = this.#parents.at(at)) path.push(hashes.get(this.#hashes.at(at)) as string);
      for (let entry = this.#lastEntries.at(node); entry !== NONE; entry = this.#previousEntries.at(entry)) visit(entry, path);
    }
  }
}
