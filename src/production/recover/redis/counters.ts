/**
 * Reconstructs the numbers that the loser's counters gave out. The stream has an increment without its result, so results are computed
 * from a value that was stored earlier, from the loser's last value, or from the winner's value if the winner has not written the key.
 * A client may also count with GET and SET, so a stored integer is treated as a counter too.
 */
import { type Command, nameOf, type Word } from './commands.ts';
import type { GroupKey } from './groups.ts';
import { findIdsInKey, isCode, parseInteger } from './identifiers.ts';
import { PARALLEL_READS } from './value-reader.ts';

/** The form of an id whose value is unknown. Any write may contain an unknown code. */
export type UnknownId = 'unknown number' | 'unknown code';

export interface Allocation {
  /** The first transaction, from 0, that may have known these numbers. */
  readonly since: number;
  readonly key: GroupKey;
  readonly range: readonly [first: bigint, last: bigint] | UnknownId;
}

/** Resolves to null for a missing value, and to undefined for a value that cannot be read. */
type ReadValue = (side: 'loser' | 'winner', database: number, command: readonly Word[]) => Promise<string | null | undefined>;

export interface CounterValues {
  readonly read: ReadValue;
  /** Clears `atFork` of the keys that the winner has written meanwhile. */
  refresh(): Promise<unknown>;
}

interface Change {
  readonly kind: 'add' | 'store' | 'remove' | 'pop';
  /** The command that reads the counter, and its arguments after the key. */
  readonly read: readonly [string, ...string[]];
  /** Null: it is not an integer. */
  readonly amount: bigint | null;
}

/** The changes of a counter, up to a command that replaces its whole key. */
interface Run {
  readonly key: GroupKey;
  readonly read: Change['read'];
  readonly start: 'fork' | 'empty' | 'unknown';
  readonly steps: { readonly transaction: number; readonly kind: Change['kind']; readonly amount: bigint | null }[];
  isLast: boolean;
}

export const CHANGES_DEADLINE = /^H?(P?EXPIRE(AT)?|PERSIST)$/;

/** Null: the command's effect on the counters in this key is unknown. */
function parseChanges(name: string, words: readonly string[], key: string): readonly Change[] | null {
  const change = (kind: Change['kind'], amount = '', ...read: Change['read']): Change => ({ kind, read, amount: parseInteger(amount) });
  const pairsFrom = (at: number): (readonly [string, string])[] =>
    words.flatMap((word, i) => (i >= at && (i - at) % 2 === 0 ? [[word, words[i + 1] ?? ''] as const] : []));
  const [, first, second = '', third = ''] = words;
  if (CHANGES_DEADLINE.test(name)) return [];
  if (/^INCR(BY)?$/.test(name)) return [change('add', second || '1', 'GET')];
  if (/^DECR(BY)?$/.test(name)) return [change('add', `-${second || '1'}`.replace('--', ''), 'GET')];
  if (/^(SET|SETNX|GETSET)$/.test(name)) return [change('store', second, 'GET')];
  if (/^P?SETEX$/.test(name)) return [change('store', third, 'GET')];
  if (name === 'HINCRBY') return [change('add', third, 'HGET', second)];
  if (name === 'ZINCRBY') return [change('add', second, 'ZSCORE', third)];
  if (/^HM?SET(NX|EX)?$/.test(name)) {
    const at = name === 'HSETEX' ? words.findIndex((word, i) => i > 1 && /^FIELDS$/i.test(word)) + 2 : 2;
    return pairsFrom(at).map(([field, value]) => change('store', value, 'HGET', field));
  }
  if (name === 'ZADD') {
    const at = words.findIndex((word, i) => i > 1 && !/^(NX|XX|GT|LT|CH|INCR)$/i.test(word));
    const kind = words.slice(2, at).some((word) => /^INCR$/i.test(word)) ? 'add' : 'store';
    return pairsFrom(at).map(([score, member]) => change(kind, score, 'ZSCORE', member));
  }
  if (/^(HDEL|ZREM)$/.test(name)) return words.slice(2).map((field) => change('remove', '0', name === 'HDEL' ? 'HGET' : 'ZSCORE', field));
  if (name === 'RPUSH') return [change('add', String(words.length - 2), 'LLEN')];
  if (/^([LR]POP|LMOVE|RPOPLPUSH)$/.test(name) && first === key) return [change('pop', '', 'LINDEX', '0')];
  if (/^ZPOP(MIN|MAX)$/.test(name)) return [change('pop', '', 'ZRANGE', '0', '0')];
  return null;
}

const readCounter = ({ key, read: [name, ...args] }: Run, side: 'loser' | 'winner', read: ReadValue): ReturnType<ReadValue> =>
  read(side, key.database, [name, key.key, ...args.map((word) => Buffer.from(word, 'latin1'))]);

/** Null: the value before the run is unknown. */
async function findStart(run: Run, read: ReadValue): Promise<bigint | null> {
  const { key, start, steps, isLast } = run;
  if (start === 'empty' || (start === 'fork' && key.atFork === 'absent')) return 0n;
  if (isLast && steps.every(({ kind, amount }) => kind === 'add' && amount !== null)) {
    const last = parseInteger((await readCounter(run, 'loser', read)) ?? '');
    if (last !== null) return steps.reduce((value, { amount }) => value - (amount ?? 0n), last);
  }
  if (start !== 'fork' || key.atFork !== 'present') return null;
  const value = await readCounter(run, 'winner', read);
  return value === undefined ? null : parseInteger(value ?? '0');
}

function listAllocations({ key, steps }: Run, start: bigint | null): Allocation[] {
  const allocations: Allocation[] = [];
  let value = start;
  for (const [i, { transaction, kind, amount }] of steps.entries()) {
    const before = value;
    if (kind === 'add') {
      value = before === null || amount === null ? null : before + amount;
      if (amount !== null)
        allocations.push({
          since: transaction,
          key,
          range: value === null ? 'unknown number' : [amount > 0n ? value - amount + 1n : value, value],
        });
      continue;
    }
    value = amount;
    if (kind !== 'store' || value === null || value === before) continue;
    // Without an earlier value, the next step shows how many numbers a client takes at a time.
    const next = steps[i + 1]?.kind === 'store' ? (steps[i + 1]?.amount ?? value) : value;
    const stride = before === null || before === 0n ? next - value : value - before;
    // The counter may hold the next free number, and a client may use a number before it stores the counter.
    const first = value - (stride > 0n ? stride : 1n);
    const since = stride === 1n ? (steps[i - 1]?.transaction ?? 0) : transaction;
    allocations.push({ since, key, range: [value > 0n && first < 1n ? 1n : first, value] });
  }
  return allocations;
}

export class Counters {
  readonly #current = new Map<GroupKey, { readonly start: Run['start']; readonly runs: Map<string, Run> }>();
  readonly #runs: Run[] = [];
  readonly #unknown: Allocation[] = [];
  readonly #popped = new Set<GroupKey>();
  /** The keys whose first command was a pop, which took an element from before the fork. */
  readonly #poppedFirst = new Set<GroupKey>();

  /** `words` are the command's words as Latin-1. */
  add(transaction: number, key: GroupKey, command: Command, words: readonly string[]): void {
    const name = nameOf(command);
    const changes = parseChanges(name, words, key.key.toString('latin1'));
    const current = this.#current.get(key) ?? { start: 'fork', runs: new Map<string, Run>() };
    if (changes === null) {
      if (/INCR|DECR|BITFIELD/.test(name)) this.#unknown.push({ since: transaction, key, range: 'unknown number' });
      for (const run of current.runs.values()) run.isLast = false;
      this.#current.set(key, { start: /^(DEL|UNLINK)$/.test(name) ? 'empty' : 'unknown', runs: new Map() });
      return;
    }
    for (const { kind, read, amount } of changes) {
      const run = current.runs.get(read.join(' ')) ?? { key, read, start: current.start, steps: [], isLast: true };
      if (kind === 'pop' && !this.#current.has(key)) this.#poppedFirst.add(key);
      this.#current.set(key, current);
      if (kind === 'store' && amount === null && run.steps.length === 0) continue;
      if (kind === 'pop') this.#popped.add(key);
      if (run.steps.length === 0) this.#runs.push(run);
      run.steps.push({ transaction, kind, amount });
      current.runs.set(read.join(' '), run);
    }
  }

  async #resolve(run: Run, read: ReadValue): Promise<readonly Allocation[]> {
    const { key, steps } = run;
    const { kind, transaction } = steps[0] as Run['steps'][number];
    if (kind === 'pop') {
      // The stream does not show what was popped. The remaining elements show whether the key is a pool of ids.
      if (key.atFork === 'absent') return [];
      const sample = (await readCounter(run, 'winner', read)) ?? (await readCounter(run, 'loser', read));
      const isPool = typeof sample === 'string' ? isCode(sample) : key.wasPresent || this.#poppedFirst.has(key);
      return isPool ? [{ since: transaction, key, range: 'unknown code' }] : [];
    }
    // A position identifies an element only in a list that never shrinks.
    if (run.read[0] === 'LLEN' && (this.#popped.has(key) || !run.isLast || run.start === 'unknown')) return [];
    // A value that was stored once in a new record is an attribute. Later writes refer to the record by the id in its key.
    if (kind === 'store' && steps.length === 1 && key.atFork === 'absent' && findIdsInKey(key.key.toString('latin1')).length > 0) return [];
    return listAllocations(run, await findStart(run, read));
  }

  /** In ascending order of `since`. */
  async allocations({ read, refresh }: CounterValues): Promise<readonly Allocation[]> {
    const found = new Map<Run, readonly Allocation[]>();
    const resolveAll = async (runs: readonly Run[]): Promise<void> => {
      for (let at = 0; at < runs.length; at += PARALLEL_READS)
        await Promise.all(runs.slice(at, at + PARALLEL_READS).map(async (run) => found.set(run, await this.#resolve(run, read))));
    };
    const unwritten = this.#runs.filter(({ key }) => key.atFork !== undefined);
    await resolveAll(this.#runs);
    await refresh();
    await resolveAll(unwritten.filter(({ key }) => key.atFork === undefined));
    return [this.#unknown, ...found.values()].flat().sort((a, b) => a.since - b.since);
  }
}
