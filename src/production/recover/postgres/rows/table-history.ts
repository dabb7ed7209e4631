/**
 * The history of one table on both sides. As long as neither side has rewritten it, a row version from before the fork has the same
 * place on both, and the WAL says exactly who wrote which row. After a rewrite, only `xmin` is left for the copied rows, and a frozen
 * row may have any `xmin`. Then all transactions that wrote the table are held back.
 */

import { DELETED_BY_WINNER, RENAMED_BY_WINNER } from '../reapply/skip-causes.ts';
import { renamableIndexesOf, type Table } from '../tables.ts';
import { type FileHistory, INSERTED } from '../wal/file-history.ts';
import type { Histories } from '../wal/histories.ts';
import type { SinceFork } from '../wal/since-fork.ts';
import { MAY_CHANGE_INDEX, MAY_CHANGE_KEY, tupleAt } from '../wal/wal-records.ts';
import { classifyByPlace, classifyRewritten, type Verdict, type Version } from './classify.ts';

export const UNEXPLAINED = 'its rows differ in a way that the WAL does not explain';

/** The name under which the lock conflicts of a file are logged. A lock is a read, so `--only` does not lift them. */
export const locksIn = (file: string): string => `locks in ${file}`;

/** A row version as a scan finds it. */
export interface Scanned {
  readonly hash: string;
  readonly tuple: number;
  readonly xmin: number;
}

/** `ctid` is a place as the server prints it. */
export function scanned(hash: string, ctid: string, xmin: string): Scanned {
  const comma = ctid.indexOf(',');
  return { hash, tuple: tupleAt(Number(ctid.slice(1, comma)), Number(ctid.slice(comma + 1, -1))), xmin: Number(xmin) };
}

/** What is known of one side. */
class Lineage {
  readonly current: FileHistory;
  readonly files: readonly string[];
  readonly isRewritten: boolean;
  readonly histories: readonly FileHistory[];
  readonly #since: SinceFork;

  constructor(since: SinceFork, file: string, isRewritten: boolean) {
    this.#since = since;
    this.current = since.historyOf(file);
    this.files = since.ancestorsOf(file);
    this.isRewritten = isRewritten;
    this.histories = this.files.map((one) => since.historyOf(one));
  }

  /** How often the row was updated since the fork. A rewrite loses the count, so the table's average is added. Null: it was not written. */
  updatesOf(version: Scanned | null): number | null {
    if (version === null || this.writerOf(version) === null) return null;
    const averages = this.histories.slice(1).map(({ updateCount, liveVersions }) => Math.ceil(updateCount / Math.max(1, liveVersions)));
    return averages.reduce((sum, average) => sum + average, this.current.updates.get(version.tuple) ?? 0);
  }

  /** Null: the version is from before the fork. */
  writerOf({ tuple, xmin }: Scanned): number | null {
    const recorded = this.current.writers.get(tuple);
    if (recorded !== undefined || !this.isRewritten) return recorded ?? null;
    const number = this.#since.transactions.numberOf(xmin);
    // Without the transaction that rewrote it, the table's earlier files are not known.
    const mayHaveWritten = (file: string): boolean =>
      this.#since.historyOf(file).wasWrittenBy(number ?? -1) || this.#since.creatorOf(file) === null || this.files.length === 1;
    return this.files.some(mayHaveWritten) ? number : null;
  }
}

export class TableHistory {
  readonly loser: Lineage;
  readonly winner: Lineage;
  readonly isRewritten: boolean;
  readonly #histories: Histories;
  /** What the scan has found, to compare with what the WAL says. */
  readonly #found = { newVersions: 0, replaced: 0 };

  /** `otherFile` is null if the winner has no such table. */
  constructor(histories: Histories, ownFile: string, otherFile: string | null) {
    const ownIsNew = histories.loser.creatorOf(ownFile) !== undefined;
    const otherIsNew = otherFile !== null && histories.winner.creatorOf(otherFile) !== undefined;
    const isUnexplained = otherFile !== null && ownFile !== otherFile && !ownIsNew && !otherIsNew;
    this.loser = new Lineage(histories.loser, ownFile, ownIsNew || isUnexplained);
    this.winner = new Lineage(histories.winner, otherFile ?? '', otherIsNew || isUnexplained);
    this.isRewritten = this.loser.isRewritten || this.winner.isRewritten;
    this.#histories = histories;
  }

  /** The loser's transactions that wrote or rewrote the table. One may occur twice. */
  get writers(): readonly number[] {
    const { loser } = this.#histories;
    return this.loser.files.flatMap((file) => loser.historyOf(file).transactions.concat(loser.creatorOf(file) ?? []));
  }

  /** Whether the loser has rewritten the table in a transaction that the WAL does not name. */
  get hasUnknownRewriter(): boolean {
    const creators = this.loser.files.map((file) => this.#histories.loser.creatorOf(file));
    return this.loser.isRewritten && (creators[0] === undefined || creators.includes(null));
  }

  /** The loser's transaction that updated or deleted what the winner has as `other`. */
  replacerOf(other: Scanned): number | null {
    const origin = this.winner.current.origins.get(other.tuple) ?? other.tuple;
    return (this.isRewritten ? undefined : this.loser.current.replacers.get(origin)) ?? null;
  }

  /** Whether two versions are known to be one row, and not two that have the same key. */
  isSameRow(own: Scanned, other: Scanned): boolean {
    const origin = this.loser.current.origins.get(own.tuple) ?? own.tuple;
    return origin !== INSERTED && origin === (this.winner.current.origins.get(other.tuple) ?? other.tuple);
  }

  /** It must be called once for each key. Null: the loser has not changed the row. */
  classify(own: Scanned | null, other: Scanned | null): Verdict | null {
    if (own !== null && this.loser.current.writers.get(own.tuple) !== undefined) this.#found.newVersions++;
    const version = (row: Scanned | null, side: Lineage, opposite: Lineage): Version | null => {
      if (row === null) return null;
      const origin = side.current.origins.get(row.tuple);
      const [isNew, isContested] = [side.writerOf(row) !== null, opposite.current.replacers.get(origin ?? row.tuple) !== undefined];
      return { hash: row.hash, isNew, isUpdate: origin !== undefined && origin !== INSERTED, isContested };
    };
    const [a, b] = [version(own, this.loser, this.winner), version(other, this.winner, this.loser)];
    if (b?.isNew === false && b.isContested) this.#found.replaced++;
    return this.isRewritten
      ? classifyRewritten(a, b, this.loser.isRewritten || this.loser.current.deletedOldRows > 0)
      : classifyByPlace(a, b);
  }

  /** The loser's first transaction that deleted a row which the winner deleted too. Neither side still shows that row's key. */
  firstSharedDeletion(): number {
    let first = Number.POSITIVE_INFINITY;
    this.loser.current.deleters.forEach((tuple, transaction) => {
      if (this.winner.current.deleters.get(tuple) !== undefined) first = Math.min(first, transaction);
    });
    return first;
  }

  /** Holds the loser's transactions that changed a row which the winner changed too. Returns how many rows only the loser changed. */
  holdContested(name: string): number {
    const { loser, winner } = this.#histories;
    let uncontested = 0;
    for (const file of this.loser.files.filter((one) => loser.creatorOf(one) === undefined))
      loser.historyOf(file).replacers.forEach((tuple, transaction) => {
        if (winner.historyOf(file).replacers.get(tuple) === undefined) uncontested++;
        else loser.transactions.hold(transaction, `${name}: both sides changed or deleted the same row`, this.loser.files[0]);
      });
    return uncontested;
  }

  /** Holds the loser's transactions that would have waited for a row lock of the winner, or made the winner wait, on one server. */
  holdLockConflicts(name: string): void {
    const { loser, winner } = this.#histories;
    const hold = (transaction: number): void =>
      loser.transactions.hold(
        transaction,
        `${name}: one side locked a row that the other side locked or changed`,
        locksIn(this.loser.files[0] as string),
      );
    for (const file of this.loser.files) {
      const [own, other] = [loser.historyOf(file), winner.historyOf(file)];
      for (const { transaction, origin, isExclusive } of own.locks) {
        if (origin === INSERTED) continue;
        const mode = other.lockModes.get(origin);
        const isContested = other.replacers.get(origin) !== undefined || mode === 1 || (mode === 0 && isExclusive);
        if (this.isRewritten || isContested) hold(transaction);
      }
      other.lockModes.forEach((origin) => {
        const replacer = own.replacers.get(origin);
        if (replacer !== undefined) hold(replacer);
      });
    }
  }

  get hasLoserOnlyInserted(): boolean {
    const { updateCount, deletedOldRows, deletedNewRows } = this.loser.current;
    return !this.loser.isRewritten && updateCount + deletedOldRows + deletedNewRows === 0;
  }

  /** Whether the winner may have deleted any row, or changed its key. A rewrite may have been a TRUNCATE. */
  get hasWinnerLostRows(): boolean {
    const { deletedOldRows, deletedNewRows, indexChanges } = this.winner.current;
    return this.winner.isRewritten || deletedOldRows + deletedNewRows > 0 || Object.values(indexChanges).includes(MAY_CHANGE_KEY);
  }

  /** Why the loser's inserts may bring back a row that the winner created, and whose former values are unknown. */
  revivalRisk(table: Table): string | null {
    const { deletedNewRows, indexChanges } = this.winner.current;
    if (deletedNewRows > 0) return DELETED_BY_WINNER;
    const indexes = renamableIndexesOf(table);
    const areKeys = indexes.every(({ predicate, parts }) => predicate === 'true' && parts.every(({ column }) => column !== null));
    return indexes.length > 0 && indexChanges.newRows >= (areKeys ? MAY_CHANGE_KEY : MAY_CHANGE_INDEX) ? RENAMED_BY_WINNER : null;
  }

  /** After every key was classified: why none of the table's transactions may be put back, or null. */
  doubt(uncontested: number): string | null {
    const { newVersions, replaced } = this.#found;
    if (newVersions !== this.loser.current.liveVersions || (!this.isRewritten && replaced < uncontested)) return UNEXPLAINED;
    return this.isRewritten ? 'a side has rewritten or truncated the table' : null;
  }
}
