/** Groups the saved keys of etcd by the revision that wrote them last, for the review. A deleted key has no revision, and stands alone. */
import { linesIn } from '../json-lines.ts';
import type { ShownWrite } from '../step.ts';
import { SHOWN_WRITES, type Tally } from '../tally.ts';

type Shown = string | { readonly base64: string };

export interface Version {
  readonly value: Shown;
  readonly revision: string;
  readonly lease: string | null;
}

/** A line of `keys.jsonl`. */
export interface SavedKey {
  readonly key: Shown;
  readonly change: string;
  readonly conflict: string | null;
  readonly loser: Version | null;
  readonly winner: Version | null;
}

const textOf = (shown: Shown): string => (typeof shown === 'string' ? shown : `0x${Buffer.from(shown.base64, 'base64').toString('hex')}`);
const fieldsOf = (version: Version | null): ShownWrite['loser'] => version && { ...version, value: textOf(version.value) };

const shownWrite = ({ key, change, conflict, loser, winner }: SavedKey): ShownWrite => ({
  place: 'keys',
  key: textOf(key),
  change,
  conflict,
  loser: fieldsOf(loser),
  winner: fieldsOf(winner),
});

/** More revisions than the review shows. Only their values are held in memory. */
const EXAMPLES = 50;

export class Revisions {
  /** For each revision, the number of its keys, and its first conflict. A deletion has a negative number. */
  readonly #all = new Map<number, { count: number; conflict: string | null }>();
  #lines = 0;

  static #numberOf({ loser }: SavedKey, line: number): number {
    return loser === null ? -1 - line : Number(loser.revision);
  }

  /** In the order of the file. */
  add(saved: SavedKey): void {
    const number = Revisions.#numberOf(saved, this.#lines++);
    const { count = 0, conflict = null } = this.#all.get(number) ?? {};
    this.#all.set(number, { count: count + 1, conflict: conflict ?? saved.conflict });
  }

  /** The keys come in their own order, so those of a revision are collected from the finished file. */
  async count(path: string, tally: Tally): Promise<void> {
    const held = [...this.#all]
      .filter(([, { conflict }]) => conflict !== null)
      .sort(([a], [b]) => Number(a < 0) - Number(b < 0) || Math.abs(a) - Math.abs(b));
    const examples = new Map(held.slice(0, EXAMPLES).map(([number]) => [number, [] as ShownWrite[]]));
    let line = 0;
    for await (const saved of held.length === 0 ? [] : linesIn<SavedKey>(path)) {
      const writes = examples.get(Revisions.#numberOf(saved, line++));
      writes?.push(shownWrite(saved));
      writes?.sort((a, b) => Number(a.conflict === null) - Number(b.conflict === null)).splice(SHOWN_WRITES);
    }
    tally.countTransactions(this.#all.size - held.length, null);
    for (const [number, { count, conflict }] of held) {
      const title = number < 0 ? 'A key that the loser lacks' : `Revision ${number}`;
      tally.countTransactions(1, () => ({ title, reason: conflict ?? '', writes: examples.get(number) ?? [], writeCount: count }));
    }
  }
}
