/**
 * The result of analysing a model before the search for cycles: anomalies in single reads, the committed transactions,
 * the graph of certain dependencies, and the versions whose order is unknown.
 */
import { getOrCreate, type Value } from '../../../base/core/index.ts';
import { canonicalText, OK } from '../../trace/index.ts';
import type { DependencyGraph } from './graph.ts';
import { READ, type Transactions } from './transactions.ts';

/** An isolation anomaly, with its rows and description. */
export interface IsolationAnomaly {
  readonly kind: string;
  readonly message: string;
  readonly transactions: readonly number[];
  /** Index into the transactions' keys. */
  readonly key: number;
}

/** The transactions that wrote one key, if their order is unknown. */
export interface OpenOrder {
  readonly key: number;
  readonly writers: readonly number[];
}

export interface Dependencies {
  readonly graph: DependencyGraph;
  readonly anomalies: readonly IsolationAnomaly[];
  /** 1 if the transaction certainly took effect. */
  readonly committed: Uint8Array;
  readonly open: readonly OpenOrder[];
  /**
   * The transactions that read the version of `writer` (-1: the initial one) of an open key, unless this is already a
   * certain dependency.
   */
  readonly readersOf: (key: number, writer: number) => readonly number[];
  /** The reasons why some keys could not be decided; empty if all could. */
  readonly undecided: readonly string[];
  /** Further anomalies, which occur only in a history with cycles. */
  readonly withCycles: () => readonly IsolationAnomaly[];
  /** The graph with all open versions ordered by the `rank` of their transactions. */
  readonly completed: (rank: Int32Array) => DependencyGraph;
}

/** The maximum number of reported anomalies of each kind. Further ones are only counted. */
export const TOLD_MAX = 20;

export class AnomalyList {
  readonly all: IsolationAnomaly[] = [];
  readonly counts = new Map<string, number>();

  add(kind: string, transactions: readonly number[], key: number, message: () => string): void {
    const before = this.counts.get(kind) ?? 0;
    this.counts.set(kind, before + 1);
    if (before < TOLD_MAX) this.all.push({ kind, message: message(), transactions: [...new Set(transactions)], key });
  }
}

/** Converts a value to a key for a Map, so that equal values have the same key. */
export const identity = (value: Value): Value => (value !== null && typeof value === 'object' ? `\u0000${canonicalText(value)}` : value);

/** The transactions that are certainly committed without further evidence: those with the outcome ok. */
export function acknowledged({ count, history, row }: Transactions): Uint8Array {
  return Uint8Array.from({ length: count }, (_, t) => (history.status[row[t] as number] === OK ? 1 : 0));
}

/**
 * Groups transactions that read a version of a key and then wrote the key, by key and version. Two in one group are a
 * lost update.
 */
export function lostUpdates(
  transactions: Transactions,
  committed: Uint8Array,
  versionOf: (micro: number) => Value | undefined,
  anomalies: AnomalyList,
  tell: (one: number, other: number, key: number) => string,
): void {
  const { count, from, kind, key } = transactions;
  const first = new Map<number, Map<Value, number>>();
  for (let t = 0; t < count; t++) {
    if (committed[t] === 0) continue;
    const read = new Map<number, Value>();
    const done = new Set<number>();
    for (let i = from[t] as number; i < (from[t + 1] as number); i++) {
      const k = key[i] as number;
      if (kind[i] === READ) {
        const version = versionOf(i);
        if (version !== undefined && !done.has(k) && !read.has(k)) read.set(k, version);
        continue;
      }
      if (done.has(k)) continue;
      done.add(k);
      const version = read.get(k);
      if (version === undefined) continue;
      const versions = getOrCreate(first, k, () => new Map<Value, number>());
      const other = versions.get(version);
      if (other === undefined) versions.set(version, t);
      else anomalies.add('lost-update', [other, t], k, () => tell(other, t, k));
    }
  }
}
