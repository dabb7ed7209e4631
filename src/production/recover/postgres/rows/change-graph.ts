/**
 * The changes of one database, and which of them need others. An order of the loser's user 7 must not be attached to the winner's
 * user 7, and a unique value can be taken only after it was freed. The rows themselves are in a file, and this needs about 15 bytes for each.
 */
import { partitionPoint } from '../../../../base/core/index.ts';
import { strongComponents } from '../../graphs.ts';
import { NumberList } from '../number-list.ts';
import type { ChangeKind } from './classify.ts';

/** A deletion or an update may free a unique value that an insert takes. */
const ORDER: readonly ChangeKind[] = ['deleted', 'updated', 'inserted', 'undecided'];

/** 52 bits of the hash that identifies a row. */
const numberOf = (identity: string): number => Number.parseInt(identity.slice(0, 13), 16);

/** Change `from[i]` needs change `to[i]`. */
export interface Needs {
  readonly from: number[];
  readonly to: number[];
}

export const INSERTED = ORDER.indexOf('inserted');

export interface ResolvedChanges {
  /** For each change, the number of its transaction. */
  readonly writers: Int32Array;
  /** For each change, the index of its kind in `ORDER`. */
  readonly kinds: Uint8Array;
  /** Among changes of one kind that go together, the one with the lower rank is applied first. Null: they keep their order. */
  readonly ranks: Int32Array | null;
  readonly needs: Needs;
}

/** Transaction `from[i]` has locked a row that transaction `to[i]` wrote, or contains its identifier. */
export class Dependencies implements Needs {
  readonly from: number[] = [];
  readonly to: number[] = [];
  /** By transaction, the transactions of other databases that it depends on. */
  readonly foreign = new Map<number, Set<number>>();

  add(transaction: number, needed: number): void {
    if (transaction === needed || (this.from.at(-1) === transaction && this.to.at(-1) === needed)) return;
    this.from.push(transaction);
    this.to.push(needed);
  }

  addForeign(transaction: number, needed: number): void {
    this.foreign.set(transaction, (this.foreign.get(transaction) ?? new Set<number>()).add(needed));
  }
}

export class ChangeGraph {
  readonly writers = new NumberList(Int32Array);
  readonly #rows = new NumberList(Float64Array);
  readonly #kinds = new NumberList(Uint8Array);
  readonly #references: Needs = { from: [], to: [] };
  readonly #successions: Needs = { from: [], to: [] };

  /** Changes are numbered from 0. */
  add(identity: string, kind: ChangeKind, writer: number): void {
    this.#rows.push(numberOf(identity));
    this.#kinds.push(ORDER.indexOf(kind));
    this.writers.push(writer);
  }

  /** A changed row has a foreign key to another row, which may have been changed too. */
  refersTo(child: string, parent: string): void {
    this.#references.from.push(numberOf(child));
    this.#references.to.push(numberOf(parent));
  }

  /** A row can be changed only after another one. */
  follows(later: string, earlier: string): void {
    this.#successions.from.push(numberOf(later));
    this.#successions.to.push(numberOf(earlier));
  }

  /** Returns the search for the change of a row. */
  #index(): (row: number) => number | null {
    const rows = this.#rows.view;
    const isNeeded = this.#references.from.length + this.#successions.from.length > 0;
    const order = new Uint32Array(isNeeded ? rows.length : 0).map((_, i) => i).sort((a, b) => (rows[a] as number) - (rows[b] as number));
    return (row) => {
      const low = partitionPoint(order.length, (i) => (rows[order[i] as number] as number) < row);
      return rows[order[low] as number] === row ? (order[low] as number) : null;
    };
  }

  resolve(): ResolvedChanges {
    const changeOf = this.#index();
    const needs: Needs = { from: [], to: [] };
    const link = ({ from, to }: Needs): void => {
      for (const [i, row] of from.entries()) {
        const [change, needed] = [changeOf(row), changeOf(to[i] as number)];
        if (change === null || needed === null) continue;
        needs.from.push(change);
        needs.to.push(needed);
      }
    };
    link(this.#successions);
    const ranks = needs.from.length === 0 ? null : strongComponents(this.#rows.length, needs.from, needs.to).of;
    link(this.#references);
    return { writers: this.writers.view, kinds: this.#kinds.view, ranks, needs };
  }
}
