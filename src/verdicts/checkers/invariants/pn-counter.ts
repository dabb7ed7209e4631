/**
 * Counters that converge (Maelstrom's g-counter and pn-counter). A read after everything has settled (`final`) must show
 * the sum of all acknowledged changes, plus any of the changes with an unknown outcome. Other reads are not checked.
 */
import { LightconeError, type Value } from '../../../base/core/index.ts';
import { FAIL, type History, OK } from '../../trace/index.ts';
import { Meter } from '../budget.ts';
import { Teller } from '../story.ts';
import { skipped } from '../versions.ts';
import { answerOf, argumentOf, type Breach, conclude, onlyHas, operationChecker, rowsOf } from './rows.ts';

const changing = ['add', 'increment', 'decrement'];

export const pnCounter = operationChecker('pn-counter', (view, budget) => {
  const { history } = view;
  if (!onlyHas(history, [...changing, 'read', 'get'], [])) return skipped('pn-counter is decided for add, increment, decrement and read');
  const meter = new Meter(budget);
  const teller = new Teller(history, view.timed);
  const changes = rowsOf(history, changing).filter((row) => history.status[row] !== FAIL);
  const reads = rowsOf(history, ['read', 'get']).filter((row) => history.final?.has(row) === true && answerOf(history, row) !== undefined);
  const start = typeof view.header.initial === 'number' ? view.header.initial : 0;
  const breaches: Breach[] = [];
  /** Reads with the same changes before their end, and the same before their begin, have the same possible results. */
  const known = new Map<string, Sums>();
  for (const read of reads) {
    const own = changes.filter(
      (row) => history.key[row] === history.key[read] && (history.invoke[row] as number) < (history.complete[read] as number),
    );
    const sure = own.filter((row) => history.status[row] === OK && (history.complete[row] as number) < (history.invoke[read] as number));
    const name = `${history.key[read]},${sure.length},${own.length}`;
    const sums = known.get(name) ?? sumsOf(history, start, own, new Set(sure), meter);
    if (sums === null || !meter.spend(1 + own.length)) break;
    known.set(name, sums);
    const answer = answerOf(history, read) as Value;
    if (typeof answer === 'number' && sums.some(([least, most]) => least <= answer && answer <= most)) continue;
    const message = `${teller.server(read)} ${teller.action(read)} at ${teller.begin(read)}, when everything had settled, but the sum is ${inWords(sums)}`;
    breaches.push({ kind: 'wrong-final-read', message, operations: [read] });
  }
  const stats = { changes: changes.length, finalReads: reads.length, wrongReads: breaches.length };
  const nothing = reads.length === 0 ? 'no read that succeeded is marked as final (`:final?`), and others promise nothing' : null;
  return conclude(view, breaches, stats, { open: meter.exhausted ?? nothing });
});

/** Disjoint ranges of integers in ascending order. */
type Sums = readonly (readonly [least: number, most: number])[];

/**
 * The possible sums of the changes: all in `sure` count, and each of the others may or may not count. null if the budget
 * ran out.
 */
function sumsOf(history: History, start: number, changes: readonly number[], sure: ReadonlySet<number>, meter: Meter): Sums | null {
  let sum = start;
  const open: number[] = [];
  for (const row of changes) {
    const by = amountOf(history, row);
    if (sure.has(row)) sum += by;
    else open.push(by);
  }
  let sums: Sums = [[sum, sum]];
  // Small amounts first: their ranges grow together soon.
  for (const by of open.sort((x, y) => Math.abs(x) - Math.abs(y))) {
    if (!meter.spend(sums.length)) return null;
    sums = joined([...sums, ...sums.map(([least, most]) => [least + by, most + by] as const)]);
  }
  return sums;
}

function joined(ranges: readonly (readonly [number, number])[]): Sums {
  const all: [number, number][] = [];
  for (const [least, most] of [...ranges].sort(([x], [y]) => x - y)) {
    const last = all.at(-1);
    if (last !== undefined && least <= last[1] + 1) last[1] = Math.max(last[1], most);
    else all.push([least, most]);
  }
  return all;
}

function amountOf(history: History, row: number): number {
  const value = argumentOf(history, row) ?? 1;
  if (!Number.isSafeInteger(value))
    throw new LightconeError('LC_HISTORY_OPERATION', `a counter needs an integer, not ${JSON.stringify(value)}`, { value, row });
  return history.functions[history.f[row] as number] === 'decrement' ? -(value as number) : (value as number);
}

function inWords(sums: Sums): string {
  const shown = sums.slice(0, 3).map(([least, most]) => (least === most ? `${least}` : `${least} to ${most}`));
  return `${shown.join(' or ')}${sums.length > 3 ? ' ...' : ''}`;
}
