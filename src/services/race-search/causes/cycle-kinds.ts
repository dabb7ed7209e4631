/** Classifies a dependency cycle, as Elle does. `read` and `write` belong to the stale call, and `rival` ran between them. */
import { columnKey, type Edge, isWriting, mayAddRow, nameOfFact, overlapInTable } from '../../dependencies/index.ts';
import { hasKeys, outlineOfStep, rulesOf } from '../../stores/index.ts';
import type { Objection } from '../judge/judge.ts';
import { discrepanciesOf } from '../report/harm/discrepancies.ts';
import { isAtomicUpdate, isWrite } from '../terms/statements.ts';
import type { Conflict } from './conflicts.ts';
import { differingFacts } from './damage.ts';
import type { Suspect } from './suspects.ts';

/** Two new rows have a number in common, where the serial run has two numbers in a row. */
function hasDuplicateNumber(objection: Objection): boolean {
  if (objection.kind !== 'effects' || differingFacts(objection).extra.every(({ kind }) => kind !== 'inserted')) return false;
  const numberIn = ([text]: readonly string[]): number => Number(/\d+$/.exec(text ?? '')?.[0]);
  const [{ fields = [] } = {}] = discrepanciesOf(objection.difference);
  return fields.some(({ actual, expected }) => numberIn(expected) === numberIn(actual) + 1);
}

const missesRow = ({ from, to }: Edge): boolean => to.access.action === 'update' && mayAddRow(to.access, from.access);

function traitsOf({ objection, damage }: Conflict, { opening, closing }: Suspect, isPrevented: boolean) {
  const [read, rival, write] = [opening.from, opening.to, closing.to];
  const { action, insert, columnWrites } = write.access;
  const { greatestOf, isAggregate } = outlineOfStep(read.step);
  const isSameTable = closing.data === opening.data;
  const writesApart = overlapInTable(rival.access, write.access) === null;
  const collides = write.step.collision !== null;
  const isDamagedColumn = (column: string): boolean => damage.some((name) => name.toLowerCase().endsWith(`.${column.toLowerCase()}`));
  const stale = columnWrites?.filter(({ column }) => closing.columns?.includes(columnKey(column)) ?? true);
  const damaged = stale?.filter(({ column }) => isDamagedColumn(column));
  const extra = differingFacts(objection).extra.find((fact) => nameOfFact(fact) === opening.data);
  const readsGreatest = greatestOf !== null && (objection.kind !== 'effects' || isDamagedColumn(greatestOf.name));
  return {
    read,
    write,
    objection,
    isPrevented,
    isSameTable,
    isAggregate,
    writesOtherRows: !isSameTable || writesApart,
    beginsWithWrite: opening.kind !== 'rw',
    isReadByRival: closing.kind === 'rw',
    isRivalAssumed: closing.from.isAssumed,
    missEachOther: opening.kind === 'ww' && [opening, closing].every(missesRow) && writesApart,
    inserts: isSameTable && action === 'insert' && (rival.access.action === 'insert' || insert === 'plain' || collides),
    // Only the rows show that a routine has inserted.
    insertsInRoutine: write.isAssumed && read.step === write.step && extra?.kind === 'inserted',
    takesNextNumber: readsGreatest || collides || (writesApart && hasDuplicateNumber(objection)),
    hasFoundNothing: read.step.isEmpty && greatestOf === null,
    losesParent: rival.access.action === 'delete' && action === 'insert',
    isAtomic: (damaged?.length ? damaged : stale)?.every(({ isRelative }) => isRelative) ?? isAtomicUpdate(write.step),
  };
}

/** The first matching entry names the cycle, so each entry assumes that the entries above it did not match. */
const KINDS = {
  updatesMissEachOther: ['write skew', (c) => c.missEachOther],
  insertAfterEmptyUpdate: ['check-then-insert', (c) => c.inserts && c.read.access.action === 'update' && !c.read.access.writes],
  writesInOneStore: ['separate writes', (c) => c.beginsWithWrite && c.read.step.peer === c.write.step.peer],
  writesInTwoStores: ['writes out of order', (c) => c.beginsWithWrite],
  secondReadFails: ['check-then-act', (c) => !isWriting(c.write.access) && c.objection.kind === 'error'],
  twoReads: ['read skew', (c) => !isWriting(c.write.access)],
  readIsCached: ['stale cache', (c) => hasKeys(c.write.step.peer) && !hasKeys(c.read.step.peer) && !c.isPrevented],
  checkFollowsWrite: ['write skew', (c) => c.write.index < c.read.index],
  readIsPartOfWrite: ['separate writes', (c) => c.read.step !== c.write.step && isWrite(c.read.step) && !c.isPrevented],
  checkedInsert: ['check-then-insert', (c) => c.inserts && c.isPrevented],
  numberedInsert: ['duplicate number', (c) => c.inserts && c.takesNextNumber],
  insertAfterEmptyRead: ['check-then-insert', (c) => c.inserts && c.writesOtherRows && c.hasFoundNothing],
  computedInsert: ['stale total', (c) => c.inserts && (c.writesOtherRows || c.isAggregate)],
  upsertOfSameRow: ['lost update', (c) => c.inserts],
  numberedInRoutine: ['duplicate number', (c) => c.insertsInRoutine && !c.isPrevented && hasDuplicateNumber(c.objection)],
  insertInRoutine: ['check-then-insert', (c) => c.insertsInRoutine],
  crossedChecks: ['write skew', (c) => c.isPrevented && c.writesOtherRows && c.isReadByRival && !c.isRivalAssumed && !c.losesParent],
  checkedWrite: ['check-then-act', (c) => c.isPrevented],
  onlyAnswersDiffer: ['check-then-act', (c) => c.objection.kind !== 'effects'],
  valueGoesElsewhere: ['stale total', (c) => !c.isSameTable || (c.writesOtherRows && c.isReadByRival)],
  writeMatchesNoRow: ['check-then-act', ({ write: { step } }) => step.rowCount === 0 && rulesOf(step.peer).countsMatchedRows === true],
  writeHasNoStaleValue: ['check-then-act', (c) => c.isAtomic || c.write.access.action === 'delete'],
} as const satisfies { readonly [name: string]: readonly [kind: string, fits: (cycle: ReturnType<typeof traitsOf>) => boolean] };

export type CycleKind = (typeof KINDS)[keyof typeof KINDS][0];

/** `isPrevented`: the stale call leaves its write out, or is refused, when it comes second. */
export function kindOfCycle(conflict: Conflict, cycle: Suspect, isPrevented: boolean): CycleKind {
  const traits = traitsOf(conflict, cycle, isPrevented);
  return Object.values(KINDS).find(([, fits]) => fits(traits))?.[0] ?? 'lost update';
}
