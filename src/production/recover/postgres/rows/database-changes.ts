/**
 * Compares one database on both sides, and spools the loser's changes. What cannot be compared is a gap. A transaction is held back
 * unless every file that it wrote is accounted for, so what the comparison does not understand is never put back in part.
 */

import { Entities } from '../entities.ts';
import { GaveWay, givingWay } from '../give-way.ts';
import { IdentifierIndex } from '../numbers/identifier-index.ts';
import { ColumnSurvey } from '../numbers/numbered-columns.ts';
import { isRefusal, type Session } from '../session.ts';
import { haveSameShape, labelOf, sourceOf, type Table } from '../tables.ts';
import { databaseOf } from '../wal/since-fork.ts';
import { CLASS_FILE, catalogChanges } from './catalog-changes.ts';
import { type Change, type Comparison, historyOf } from './change.ts';
import { Dependencies } from './change-graph.ts';
import { UNDECIDED } from './classify.ts';
import type { TableEvidence } from './evidence.ts';
import type { Spool } from './spool.ts';
import { NotComparable, TableChanges } from './table-changes.ts';
import { type TableHistory, UNEXPLAINED } from './table-history.ts';

/** The winner has changed a table during the comparison, or was about to. The comparison must begin again with a new snapshot. */
export class Disturbed extends Error {}

/** The files whose writes need no saving, or are judged by `catalogChanges`. */
const OTHER_FILES = `SELECT ${CLASS_FILE} FROM pg_class WHERE relkind IN ('t', 'm')
  OR relkind = 'r' AND relnamespace = 'pg_catalog'::regnamespace`;

const TOAST_FILES = `SELECT owner, ${CLASS_FILE} FROM pg_class JOIN (SELECT oid, reltoastrelid FROM pg_class) t(owner, toast) ON oid = toast`;

/** What the earlier attempts at a comparison have shown. */
export interface Patience {
  /** Otherwise a table that is disturbed becomes a gap. */
  readonly mayBeginAgain: boolean;
  /** The oids of the tables that are not read, because reading them has blocked the winner's clients until the session was ended. */
  readonly givenUp: Set<number>;
}

export interface Spooled {
  readonly gaps: readonly string[];
  /** Whether the catalogs could be compared. */
  readonly hasCatalogs: boolean;
  /** The transactions that wrote to the applications' tables, or are held back. */
  readonly members: readonly number[];
  /** The loser's tables that have changes. */
  readonly tables: ReadonlyMap<Table, ColumnSurvey>;
  /** The evidence of every table. */
  readonly evidence: readonly TableEvidence[];
}

const nothingFound = (): { writers: Set<number>; rekeyed: Set<number>; locks: Dependencies } => ({
  writers: new Set(),
  rekeyed: new Set(),
  locks: new Dependencies(),
});

export class DatabaseChanges {
  readonly #comparison: Comparison;
  readonly #spool: Spool;
  readonly #patience: Patience;
  /** By the number of a transaction, 1 if it is a member. */
  readonly #isMember: Uint8Array;
  readonly #changed = new Map<Table, ColumnSurvey>();
  readonly #entities: Entities;
  /** The writers and row locks of the table that is being compared. */
  #found = nothingFound();
  /** The entities that the loser wrote, and a writer of each. */
  readonly #written = { entities: new IdentifierIndex(), writers: [] as number[] };
  /** The transaction that stands for all unknown ones. */
  #unknown: number | null = null;

  constructor(comparison: Comparison, spool: Spool, patience: Patience) {
    this.#comparison = comparison;
    this.#spool = spool;
    this.#entities = new Entities(comparison.loser.tables);
    this.#patience = patience;
    this.#isMember = new Uint8Array(comparison.transactions.count);
  }

  /** Throws Disturbed, GaveWay and ServerError. */
  async compare(withSharedCatalogs: boolean): Promise<Spooled> {
    const { loser, transactions, database, graph, histories } = this.#comparison;
    const gaps: string[] = [];
    const failure = await this.#attempt(0, async () => void gaps.push(...(await catalogChanges(this.#comparison, withSharedCatalogs))));
    if (failure !== null) {
      gaps.push(`the catalogs (${failure})`);
      this.#hold(transactions.inDatabase(database), 'the catalogs could not be compared');
    }
    // A standby has no rows in unlogged tables, and refuses to read them.
    const isStandby = await loser.session.holds('pg_is_in_recovery()');
    const toastFiles = new Map((await loser.session.rows(TOAST_FILES)).map(([oid, file]) => [Number(oid), file as string]));
    const evidence: TableEvidence[] = [];
    for (const table of loser.tables.values()) {
      const from = graph.writers.length;
      this.#found = nothingFound();
      const gap = table.isPartitioned || (table.isUnlogged && isStandby) ? null : await this.#compareTable(table);
      if (gap !== null) gaps.push(`${labelOf(table)} (${gap})`);
      const files = [table.file, toastFiles.get(table.oid) ?? table.file].flatMap((file) => histories?.loser.ancestorsOf(file) ?? file);
      const [{ writers, locks, rekeyed }, changedRows] = [this.#found, this.#changed.get(table)?.changedRows ?? 0];
      evidence.push({ table, files, writers: [...writers], locks, rekeyed, changes: [from, graph.writers.length], changedRows });
    }
    await this.#holdWritersOfUnknownFiles();
    await this.#holdRefreshes();
    const isMember = (number: number): boolean =>
      number === this.#unknown ||
      this.#isMember[number] === 1 ||
      (transactions.holdOf(number) !== null && transactions.xidOf(number) !== null);
    return {
      gaps,
      hasCatalogs: failure === null,
      members: transactions.inDatabase(database).filter(isMember),
      tables: this.#changed,
      evidence,
    };
  }

  #hold(numbers: Iterable<number>, reason: string): void {
    for (const number of numbers) this.#comparison.transactions.hold(number, reason);
  }

  /** A filter that leaves the table out lifts this hold. */
  #holdFor(table: Table, numbers: Iterable<number>, reason: string): void {
    for (const number of numbers) this.#comparison.transactions.hold(number, `${labelOf(table)}: ${reason}`, table.file);
  }

  /** Returns why `work` failed, if both sessions can go on after that. The catalogs have the oid 0. */
  async #attempt(oid: number, work: () => Promise<void>): Promise<string | null> {
    const { loser, winner } = this.#comparison;
    const { mayBeginAgain, givenUp } = this.#patience;
    if (givenUp.has(oid)) return "the winner's clients kept needing its lock";
    for (const { session } of [loser, winner]) await session.rows('SAVEPOINT part');
    const failure = await givingWay(winner.server, winner.session, work).then(
      () => null,
      (error: unknown) => error,
    );
    const isDisturbed = failure instanceof GaveWay || failure instanceof Disturbed;
    if (isDisturbed && mayBeginAgain) throw failure;
    // A server that is short of space or memory has said nothing about the table.
    const isGap = isDisturbed || failure instanceof NotComparable || (isRefusal(failure) && !failure.reason.startsWith('53'));
    if (failure !== null && !isGap) throw failure;
    // This also releases the locks, of which a server has only so many.
    const release = (session: Session): Promise<unknown> => session.rows('ROLLBACK TO part; RELEASE part');
    await givingWay(winner.server, winner.session, () => release(winner.session)).catch((error: unknown) => {
      if (error instanceof GaveWay && !mayBeginAgain) givenUp.add(oid);
      throw error;
    });
    await release(loser.session);
    return isGap ? failure.message : null;
  }

  /** TRUNCATE and a rewrite also change what an older snapshot sees. */
  async #lock(table: Table): Promise<void> {
    const { session } = this.#comparison.winner;
    const isCurrent = (): Promise<boolean> => session.holds(`pg_relation_filenode(${table.oid}) = ${table.file.split('/')[1]}`);
    if (await isCurrent()) await session.rows(`SELECT FROM ${sourceOf(table)} LIMIT 0`);
    if (!(await isCurrent())) throw new Disturbed('the winner rewrote or dropped it during the comparison');
  }

  /** Returns the gap, if it is one. */
  async #compareTable(table: Table): Promise<string | null> {
    const comparison = this.#comparison;
    const [other, history] = [comparison.winner.tables.get(table.oid), table.isUnlogged ? null : historyOf(comparison, table.oid)];
    const shared = other !== undefined && haveSameShape(table, other) && !table.isUnlogged ? other : null;
    let obstacle = table.key === null && history?.isRewritten === true ? 'the table has no key, and was rewritten' : null;
    if (shared === null) obstacle = other === undefined ? 'the winner has no such table' : 'the table has another definition on the winner';
    if (table.isUnlogged) obstacle = 'the table is unlogged, so it was never replicated';
    const writers = history?.writers ?? [];
    let isUndecided = false;
    const inserters = new Set<number>();
    const failure = await this.#attempt(table.oid, async () => {
      if (shared !== null) await this.#lock(shared);
      for await (const changes of new TableChanges(comparison, table, shared, history, obstacle).read()) {
        isUndecided ||= changes.some(({ conflict }) => conflict === UNDECIDED.conflict);
        for (const { kind, writer } of changes) if (kind === 'inserted' && writer !== null) inserters.add(writer);
        this.#record(table, changes, history?.isRewritten === true ? writers[0] : undefined);
      }
    });
    if (history === null) return failure;
    const uncontested = shared === null ? 0 : history.holdContested(labelOf(table));
    const doubt = failure ?? obstacle ?? (isUndecided ? UNEXPLAINED : history.doubt(uncontested));
    this.#judgeWriters(table, history, writers, doubt);
    const risk = history.revivalRisk(other ?? table);
    if (risk !== null) this.#holdFor(table, inserters, risk);
    history.holdLockConflicts(labelOf(table));
    for (const { locks } of history.loser.histories)
      for (const { transaction, writer } of locks) if (writer !== undefined) this.#found.locks.add(transaction, writer);
    if (failure === null && doubt !== UNEXPLAINED && (obstacle === null || writers.length === 0)) return null;
    if (writers.length > 0) this.#holdReferrers(table);
    return doubt;
  }

  /** `rewriter` stands for the writers of a rewritten table, where the one that deleted a row is not known. */
  #record(table: Table, changes: readonly Change[], rewriter: number | undefined): void {
    const { transactions, graph, database } = this.#comparison;
    this.#spool.append(changes);
    const survey = this.#changed.get(table) ?? new ColumnSurvey(table);
    this.#changed.set(table, survey);
    const entitiesOf = this.#entities.compositesIn(table);
    const unique = table.unique.flatMap(({ parts }) => parts.map(({ column }) => table.columns.findIndex(({ name }) => name === column)));
    for (const change of changes) {
      const { identity, kind, conflict, writer, row, winnerRow } = change;
      let number = writer ?? rewriter;
      // The `xmin` of a frozen row may be that of any transaction.
      if (number === undefined || !transactions.isIn(number, database)) number = this.#unknownTransaction();
      this.#isMember[number] = 1;
      this.#found.writers.add(number);
      survey.add(change, number);
      if (kind === 'updated' && (change.replacesRow || unique.some((i) => row?.[i] !== winnerRow?.[i])))
        this.#found.rekeyed.add(graph.writers.length);
      graph.add(identity, kind, number);
      for (const entity of [row, winnerRow].flatMap(entitiesOf)) this.#joinWritersOf(entity, number, table);
      if (conflict !== null) this.#holdFor(table, [number], conflict);
    }
  }

  /** Version 3 of a stream must not come back without version 2, so the writers of one entity go together. */
  #joinWritersOf(entity: string, writer: number, { file }: Table): void {
    const { entities, writers } = this.#written;
    entities.search([entity], (known) => this.#comparison.transactions.join(writers[known] as number, writer, file));
    if (entities.add([entity], () => true)) writers.push(writer);
  }

  #unknownTransaction(): number {
    const { transactions, database } = this.#comparison;
    if (this.#unknown === null) {
      this.#unknown = transactions.add(database, [], 0);
      transactions.hold(this.#unknown, 'the transactions of these rows are not known');
    }
    return this.#unknown;
  }

  #judgeWriters(table: Table, history: TableHistory, writers: readonly number[], doubt: string | null): void {
    const { histories, winner } = this.#comparison;
    for (const writer of writers) {
      this.#isMember[writer] = 1;
      this.#found.writers.add(writer);
    }
    if (doubt !== null) this.#holdFor(table, writers, doubt);
    if (history.hasUnknownRewriter && winner.tables.has(table.oid))
      this.#holdFor(table, [...writers, ...(histories?.loser.droppers ?? [])], 'the transaction that rewrote it is not known');
  }

  /** A row that refers to a table with unknown changes may mean a row that the winner lacks. */
  #holdReferrers(parent: Table): void {
    for (const table of this.#comparison.loser.tables.values())
      if (table.foreignKeys.some((key) => parent.within.includes(key.parent)))
        this.#holdFor(table, historyOf(this.#comparison, table.oid)?.writers ?? [], `it refers to ${labelOf(parent)}, which is held back`);
  }

  /** A materialized view follows from the tables, so it holds back no rows. A transaction that only refreshed one is still reported. */
  async #holdRefreshes(): Promise<void> {
    const { loser, histories, transactions, database } = this.#comparison;
    if (histories === null) return;
    const views = await loser.session.rows(`SELECT ${CLASS_FILE} FROM pg_class WHERE relkind = 'm'`);
    if (views.length === 0) return;
    const members = transactions.inDatabase(database).filter((one) => this.#isMember[one] === 1);
    const withRows = new Set(members.map((one) => transactions.rootOf(one)));
    for (const file of views.flatMap(([current]) => histories.loser.ancestorsOf(current as string)))
      for (const writer of histories.loser.historyOf(file).transactions)
        if (!withRows.has(transactions.rootOf(writer))) transactions.hold(writer, 'it only refreshed a materialized view');
  }

  async #holdWritersOfUnknownFiles(): Promise<void> {
    const { loser, histories, database } = this.#comparison;
    if (histories === null) return;
    const others = (await loser.session.rows(OTHER_FILES)).map(([file]) => file as string);
    const logged = [...loser.tables.values()].flatMap(({ file, isUnlogged }) => (isUnlogged ? [] : [file]));
    const { transactions } = histories.loser;
    // A transaction that changed the schema may have dropped a table besides.
    const isRewrite = (file: string): boolean => transactions.holdOf(histories.loser.creatorOf(file) ?? -1) === null;
    const ofOthers = others.map((file) => histories.loser.ancestorsOf(file)).filter((files) => files.every(isRewrite));
    const known = new Set([others, ...ofOthers, ...logged.map((file) => histories.loser.ancestorsOf(file))].flat());
    for (const file of histories.loser.writtenFiles)
      if (databaseOf(file) === database && !known.has(file))
        this.#hold(histories.loser.historyOf(file).transactions, 'it wrote to a table that was dropped or made unlogged afterwards');
  }
}
