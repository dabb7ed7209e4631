/**
 * The data format shared by the writer of the HTML report and its page. The payload is gzip of: the length of the meta
 * part (4 bytes, little endian), the meta part as JSON, then the columns of the operations. `x` is a position on the
 * time axis: microseconds since the trace's start, or the place in the trace's order if operations have no time. Writer
 * and page are built together, so the format may change at any time.
 */
import type { Verdict } from '../checkers/index.ts';
import type { Excerpt } from './excerpt.ts';
import type { HistoryCounts } from './report.ts';

/** The encoding of a column; every number is a zigzag varint. */
export type ColumnCoding =
  /** The numbers themselves. */
  | 'plain'
  /** The difference from the previous number. */
  | 'delta'
  /** Indices into a growing list, -1 for none: the distance from the newest index so far. */
  | 'recent';

export interface ColumnPart {
  readonly name: ColumnName;
  readonly coding: ColumnCoding;
  readonly bytes: number;
}

/**
 * `begin` is the start as x, and `lasting` the time until the answer (-1: no answer). `invoke` and `span` are the same
 * in the trace's order. An absent column is -1 throughout. `row` exists only if operations were left out.
 */
export type ColumnName =
  | 'row'
  | 'process'
  | 'f'
  | 'key'
  | 'argument'
  | 'expected'
  | 'result'
  | 'status'
  | 'invoke'
  | 'span'
  | 'begin'
  | 'lasting'
  | 'node'
  | 'revision'
  | 'code';

export interface ReportAnomaly {
  readonly kind: string;
  readonly message: string;
  /** Index into `keys`, or null. */
  readonly key: number | null;
  /** Indices into the operations in the report. */
  readonly operations: readonly number[];
  /** The total number of operations; `operations` lists the first of them. */
  readonly operationCount: number;
}

export interface ReportCheck {
  readonly check: string;
  readonly verdict: Verdict;
  readonly reason: string | null;
  readonly durationMs: number;
  readonly anomalies: readonly ReportAnomaly[];
  readonly anomalyCount: number;
  readonly counterexample: { readonly operations: readonly number[]; readonly story: readonly string[] } | null;
  readonly stats: { readonly [name: string]: number };
}

export interface ReportFault {
  readonly fault: string;
  readonly words: string;
  readonly nodes: readonly string[];
  readonly from: number;
  /** null if the fault still lasted at the end of the trace. */
  readonly to: number | null;
}

/** The belief of a node from x on. */
export type BeliefSegment = readonly [x: number, role: string, leader: string, epoch: number | null, inWords?: string];

export interface ReportBeliefs {
  readonly node: string;
  /** The subject of the beliefs. Nodes are compared only within one subject. */
  readonly subject: string;
  readonly segments: readonly BeliefSegment[];
}

export interface ReportMeta {
  readonly title: string;
  readonly summary?: string;
  readonly verdict: Verdict;
  readonly seed: string | null;
  readonly rerun: string;
  /** As indented JSON. */
  readonly scenario: string | null;
  readonly versions: readonly (readonly [name: string, value: string])[];
  readonly environment: readonly (readonly [name: string, value: string])[];
  readonly timed: boolean;
  /** Counts over the whole trace, including whatever the report leaves out. */
  readonly counts: HistoryCounts;
  /** The number of operations in the report: all, or the relevant ones and every n-th of the others. */
  readonly count: number;
  readonly everyNth: number;
  /** One sentence for each kind of data that was left out. */
  readonly leftOut: readonly string[];
  readonly from: number;
  readonly to: number;
  readonly checks: readonly ReportCheck[];
  readonly faults: readonly ReportFault[];
  readonly notes: readonly (readonly [x: number, text: string])[];
  readonly beliefs: readonly ReportBeliefs[];
  readonly logNodes: readonly string[];
  /** In the order of time. Lines without a time come last. */
  readonly logs: readonly (readonly [node: number, x: number | null, text: string])[];
  readonly functions: readonly string[];
  readonly keys: readonly string[];
  readonly values: readonly string[];
  readonly nodes: readonly string[];
  readonly codes: readonly string[];
  readonly columns: readonly ColumnPart[];
}

/** What the page gets. `ReportMeta` is public, so it cannot gain required fields. */
export interface PageMeta extends ReportMeta {
  readonly excerpt: Excerpt;
  readonly isSimulated?: true;
  /** The operations in the report that a violated check names. */
  readonly offending: readonly number[];
}
