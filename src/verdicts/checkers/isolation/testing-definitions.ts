/**
 * For tests: isolation levels by definition, on histories of a few transactions. Tries every set of unknown outcomes. Serializable and
 * snapshot levels are judged by execution: some order of what a database does gives every read its answer. The others by
 * phenomena: some order of the versions of each key has none that the level forbids (Adya 1999; Cerone et al. 2015).
 */
import { equalValues, type Value } from '../../../base/core/index.ts';
import type { TestOperation } from '../testing.ts';
import type { IsolationLevel } from './levels.ts';
import type { Micro } from './testing-transactions.ts';

/** Row i: a bit for each transaction that comes after i. */
type Relation = readonly number[];

interface Transaction {
  readonly operation: TestOperation;
  readonly micros: readonly Micro[];
  /** Whether reads have answers. */
  readonly answered: boolean;
}

const transactionsOf = (operations: readonly TestOperation[]): readonly Transaction[] =>
  operations.map((operation) => ({
    operation,
    micros: (operation.status === 'ok' ? (operation.result ?? operation.argument) : operation.argument) as readonly Micro[],
    answered: operation.status === 'ok' && operation.result !== undefined,
  }));

/** Every set of transactions that may have taken effect. */
function* outcomes(operations: readonly TestOperation[]): Generator<readonly Transaction[]> {
  const all = transactionsOf(operations).filter(({ operation }) => operation.status !== 'fail');
  const open = all.filter(({ operation }) => operation.status === 'info');
  for (let choice = 0; choice < 1 << open.length; choice++)
    yield all.filter((one) => one.operation.status === 'ok' || ((choice >> open.indexOf(one)) & 1) === 1);
}

type Precedes = (a: TestOperation, b: TestOperation) => boolean;
const before: { readonly [order: string]: Precedes } = {
  nothing: () => false,
  process: (a, b) => a.process === b.process && a.call < b.call,
  realTime: (a, b) => (a.process === b.process && a.call < b.call) || (a.status === 'ok' && a.ret < b.call),
};

const relation = (chosen: readonly Transaction[], precedes: Precedes): Relation =>
  chosen.map((a) => chosen.reduce((row, b, j) => (a !== b && precedes(a.operation, b.operation) ? row | (1 << j) : row), 0));

/** What each key holds, as text. */
type Store = { readonly [key: string]: string };

/** The store after a transaction; null: some read would have been answered otherwise. */
function execute({ micros, answered }: Transaction, store: Store): Store | null {
  const after: { [key: string]: string } = { ...store };
  for (const [f, key, value] of micros) {
    const now = after[key] ?? '';
    if (f === 'append') after[key] = `${now}${JSON.stringify(value)},`;
    else if (f === 'w') after[key] = JSON.stringify(value);
    else if (answered) {
      const seen =
        value === null ? '' : Array.isArray(value) ? value.map((item) => `${JSON.stringify(item)},`).join('') : JSON.stringify(value);
      if (seen !== now) return null;
    }
  }
  return after;
}

const writes = ({ micros }: Transaction, key: string): boolean => micros.some(([f, k]) => f !== 'r' && k === key);
const conflicts = (one: Transaction, other: Transaction): boolean => one.micros.some(([f, key]) => f !== 'r' && writes(other, key));

/** Whether the transactions can be executed: one after another, or (`snapshots`) each from a snapshot, the first of two that clash commits. */
function executable(chosen: readonly Transaction[], order: Relation, snapshots: boolean): boolean {
  const all = (1 << chosen.length) - 1;
  const tried = new Set<string>();
  const ready = (t: number, committed: number): boolean => order.every((row, i) => ((row >> t) & 1) === 0 || ((committed >> i) & 1) === 1);
  const go = (started: number, committed: number, store: Store): boolean => {
    if (committed === all) return true;
    const state = `${started},${committed},${JSON.stringify(store)}`;
    if (tried.has(state)) return false;
    tried.add(state);
    return chosen.some((one, t) => {
      const bit = 1 << t;
      if ((started & bit) === 0) {
        if (!ready(t, committed)) return false;
        const after = execute(one, store);
        return after !== null && (snapshots ? go(started | bit, committed, store) : go(started | bit, committed | bit, after));
      }
      if ((committed & bit) !== 0) return false;
      const running = started & ~committed & ~bit;
      if (chosen.some((other, o) => ((running >> o) & 1) === 1 && conflicts(one, other))) return false;
      // Nobody wrote these keys since it started: it writes what it would write now.
      const after = execute({ ...one, answered: false }, store) as Store;
      return go(started, committed | bit, after);
    });
  };
  return go(0, 0, {});
}

/** A version order of one key: writing transaction and element, in order. */
type Order = readonly { readonly t: number; readonly element: Value }[];

interface Phenomena {
  readonly ww: Relation;
  readonly wr: Relation;
  /** Anti-dependencies on all later versions. */
  readonly rw: Relation;
}

/** Every order of versions that keeps the order in which each transaction wrote its own. */
function* orders(versions: Order): Generator<Order> {
  if (versions.length === 0) yield [];
  for (const [i, version] of versions.entries()) {
    if (versions.findIndex(({ t }) => t === version.t) < i) continue;
    for (const rest of orders([...versions.slice(0, i), ...versions.slice(i + 1)])) yield [version, ...rest];
  }
}

/** What a read shows: the place in the order behind the last element that it saw; null: no version of this order. */
function placeOf(order: Order, lists: boolean, value: Value): number | null {
  if (!lists) {
    if (value === null) return 0;
    const at = order.findIndex(({ element }) => equalValues(element, value));
    return at < 0 ? null : at + 1;
  }
  const list = (value ?? []) as readonly Value[];
  return list.length <= order.length && list.every((item, i) => equalValues(item, order[i]?.element as Value)) ? list.length : null;
}

/** What one order of the versions of a key means; null when a read shows what no committed transaction left behind. */
function phenomenaOf(chosen: readonly Transaction[], key: string, order: Order, lists: boolean): Phenomena | null {
  const none = (): number[] => chosen.map(() => 0);
  const found = { ww: none(), wr: none(), rw: none() };
  const set = (rows: number[], i: number, j: number): void => {
    if (i !== j) rows[i] = (rows[i] as number) | (1 << j);
  };
  order.forEach(({ t }, at) => {
    for (const later of order.slice(at + 1)) set(found.ww, t, later.t);
  });
  for (const [t, { micros, answered }] of chosen.entries()) {
    if (!answered) continue;
    for (const [i, [f, k, value]] of micros.entries()) {
      if (f !== 'r' || k !== key) continue;
      // Nobody sees what itself will write later.
      const shown = lists ? ((value ?? []) as readonly Value[]) : [value];
      if (micros.slice(i).some(([g, own, item]) => g !== 'r' && own === key && shown.some((one) => equalValues(one, item)))) return null;
      // Registers: an own intermediate write is seen by nobody else.
      if (!lists && value !== null && micros.some(([g, own, item]) => g === 'w' && own === key && equalValues(item, value))) continue;
      const place = placeOf(order, lists, value);
      if (place === null) return null;
      const last = order[place - 1];
      if (last !== undefined && last.t !== t) {
        const finals = (chosen[last.t] as Transaction).micros.filter(([g, own]) => g !== 'r' && own === key);
        if (!equalValues(finals[finals.length - 1]?.[2] as Value, last.element)) return null;
        set(found.wr, last.t, t);
      }
      for (const later of order.slice(place)) set(found.rw, t, later.t);
    }
  }
  return found;
}

/** Every order of the versions of a key: appends keep the order of their transaction; of a register's writes the last counts. */
function phenomenaOfKey(chosen: readonly Transaction[], key: string, lists: boolean): readonly Phenomena[] {
  const versions = chosen.flatMap(({ micros }, t) => {
    const own = micros.filter(([f, k]) => f !== 'r' && k === key).map(([, , element]) => ({ t, element }));
    return lists ? own : own.slice(-1);
  });
  return [...orders(versions)].flatMap((order) => phenomenaOf(chosen, key, order, lists) ?? []);
}

const union = (...all: readonly Relation[]): number[] =>
  (all[0] as Relation).map((_, i) => all.reduce((row, one) => row | (one[i] as number), 0));

function closure(of: Relation): Relation {
  const all = [...of];
  for (let k = 0; k < all.length; k++)
    for (let i = 0; i < all.length; i++) if ((((all[i] as number) >> k) & 1) === 1) all[i] = (all[i] as number) | (all[k] as number);
  return all;
}
const cyclic = (of: Relation): boolean => closure(of).some((row, i) => ((row >> i) & 1) === 1);
/** An anti-dependency, and the way back by `of`. */
const closedBy = (rw: Relation, of: Relation): boolean =>
  rw.some((row, i) => of.some((back, j) => ((row >> j) & 1) === 1 && ((back >> i) & 1) === 1));

/** The levels judged by phenomena that one choice of all version orders allows. */
function allowed({ ww, wr, rw }: Phenomena, process: Relation, seesItself: boolean): readonly IsolationLevel[] {
  const deps = union(ww, wr);
  if (cyclic(deps)) return [];
  const levels: IsolationLevel[] = ['read-committed'];
  if (!closedBy(rw, closure(deps))) levels.push('consistent-view');
  if (!seesItself || closedBy(rw, wr)) return levels;
  levels.push('read-atomic');
  if (cyclic(union(deps, process))) return levels;
  if (!closedBy(rw, closure(union(wr, process)))) levels.push('causal');
  if (!closedBy(rw, closure(union(deps, process)))) levels.push('parallel-snapshot-isolation');
  return levels;
}

/** Whether a transaction sees what itself did. */
function seesItself({ micros, answered }: Transaction, lists: boolean): boolean {
  if (!answered) return true;
  const known = new Map<string, { value: Value; whole: boolean }>();
  return micros.every(([f, key, value]) => {
    const state = known.get(key);
    if (f === 'r') {
      const list = (lists ? (value ?? []) : value) as Value;
      known.set(key, { value: list, whole: true });
      if (state === undefined) return true;
      if (state.whole) return equalValues(state.value, list);
      return equalValues((list as readonly Value[]).slice(-(state.value as readonly Value[]).length), state.value);
    }
    const own = lists ? [...((state?.value ?? []) as readonly Value[]), value] : value;
    known.set(key, { value: own, whole: lists ? (state?.whole ?? false) : true });
    return true;
  });
}

/** Whether every read shows the earlier writes of its transaction, whatever else it shows. */
function readsOwnWrites({ micros, answered }: Transaction, lists: boolean): boolean {
  return (
    !answered ||
    micros.every(([f, key, value], i) => {
      const own = micros.slice(0, i).flatMap(([g, k, item]) => (g !== 'r' && k === key ? [item] : []));
      if (f !== 'r' || own.length === 0) return true;
      return lists ? equalValues(((value ?? []) as readonly Value[]).slice(-own.length), own) : equalValues(value, own.at(-1) as Value);
    })
  );
}

function* choices<T>(options: readonly (readonly T[])[]): Generator<readonly T[]> {
  const [first, ...rest] = options;
  if (first === undefined) yield [];
  else for (const one of first) for (const others of choices(rest)) yield [one, ...others];
}

const PHENOMENA = 5;

function byPhenomena(chosen: readonly Transaction[], lists: boolean, into: Set<IsolationLevel>): void {
  if (!chosen.every((one) => readsOwnWrites(one, lists))) return;
  const keys = [...new Set(chosen.flatMap(({ micros }) => micros.map(([, key]) => key)))];
  const process = relation(chosen, before.process as Precedes);
  const whole = chosen.every((one) => seesItself(one, lists));
  const found = new Set<IsolationLevel>();
  for (const all of choices(keys.map((key) => phenomenaOfKey(chosen, key, lists)))) {
    const nothing = chosen.map(() => 0);
    const sum = (of: keyof Phenomena): Relation => union(nothing, ...all.map((one) => one[of]));
    for (const level of allowed({ ww: sum('ww'), wr: sum('wr'), rw: sum('rw') }, process, whole)) found.add(level);
    if (found.size === PHENOMENA) break;
  }
  for (const level of found) into.add(level);
}

/** Reads may show what was taken back, but nothing that nobody wrote, and no element twice; committed writes come in one order. */
function readUncommitted(operations: readonly TestOperation[], lists: boolean): boolean {
  const all = transactionsOf(operations);
  const written = (key: string, item: Value): boolean =>
    all.some(({ micros }) => micros.some(([f, k, own]) => f !== 'r' && k === key && equalValues(own, item)));
  const reads = all.flatMap(({ micros, answered }) =>
    micros.flatMap(([f, key, value], i) => (answered && f === 'r' ? [{ key, value, later: micros.slice(i) }] : [])),
  );
  const shown = (value: Value): readonly Value[] => (lists ? ((value ?? []) as readonly Value[]) : value === null ? [] : [value]);
  const sound = reads.every(({ key, value, later }) =>
    shown(value).every(
      (item, i, list) =>
        written(key, item) &&
        !later.some(([f, k, own]) => f !== 'r' && k === key && equalValues(own, item)) &&
        !list.slice(0, i).some((other) => equalValues(item, other)),
    ),
  );
  if (!sound || !lists) return sound;
  const committed = (t: number): boolean => all[t]?.operation.status === 'ok';
  const ww = all.map(() => 0);
  for (const key of new Set(reads.map((read) => read.key))) {
    const lengths = reads.filter((read) => read.key === key).map(({ value }) => shown(value));
    const longest = lengths.reduce((one, other) => (other.length > one.length ? other : one));
    const owners = all.flatMap(({ micros }, t) =>
      micros.filter(([f, k]) => f === 'append' && k === key).map(([, , element]) => ({ t, element })),
    );
    const order = longest.flatMap((item) => owners.filter(({ element }) => equalValues(element, item)));
    // Reads that contradict each other, or the order of a transaction, tell no order: something in them was taken back.
    const versions = [...order, ...owners.filter((one) => !order.includes(one))];
    const agree =
      lengths.every((list) => list.every((item, i) => equalValues(item, longest[i] as Value))) &&
      versions.every((one, i) => versions.slice(i).every((later) => one.t !== later.t || owners.indexOf(one) <= owners.indexOf(later)));
    if (!agree) continue;
    for (const [i, one] of order.entries())
      for (const later of versions.slice(i + 1))
        if (one.t !== later.t && committed(one.t) && committed(later.t)) ww[one.t] = (ww[one.t] as number) | (1 << later.t);
  }
  return !cyclic(ww);
}

/** Which levels hold, by definition. */
export function levelsThatHold(operations: readonly TestOperation[], lists: boolean): ReadonlySet<IsolationLevel> {
  const levels = new Set<IsolationLevel>();
  if (readUncommitted(operations, lists)) levels.add('read-uncommitted');
  const executed = [
    ['snapshot-isolation', 'nothing', true],
    ['strong-session-snapshot-isolation', 'process', true],
    ['strong-snapshot-isolation', 'realTime', true],
    ['serializable', 'nothing', false],
    ['strong-session-serializable', 'process', false],
    ['strict-serializable', 'realTime', false],
  ] as const;
  for (const chosen of outcomes(operations)) {
    byPhenomena(chosen, lists, levels);
    for (const [level, order, snapshots] of executed)
      if (!levels.has(level) && executable(chosen, relation(chosen, before[order] as Precedes), snapshots)) levels.add(level);
  }
  // Over single keys, without predicates, they are one (Adya 1999, section 3.2.4).
  if (levels.has('serializable')) levels.add('repeatable-read');
  return levels;
}
