/** What the benchmark knows about a product: its packages, and the labels of its findings. */

export interface Packages {
  readonly registry: 'debian' | 'npm' | 'conda-forge' | 'maven' | 'go';
  /** Each with its version, as the registry's client takes it. */
  readonly names: readonly string[];
}

export interface StatementPattern {
  readonly verb: 'SELECT' | 'INSERT' | 'UPDATE' | 'DELETE' | 'REPLACE';
  readonly table: string;
  /** A part of the text, without quotes, that tells the statement from others on the same table. */
  readonly has?: string;
}

export interface Cause {
  /** The stale read, or the earlier write of a deadlock or of writes out of order. Absent if `harmful` itself reads the stale rows. */
  readonly first?: StatementPattern;
  /** The write that acts on the stale read, or the read that contradicts it. */
  readonly harmful: StatementPattern;
}

interface LabelBase {
  /** The names under which the finding was reported. The aimed search takes its pair from the first. */
  readonly names: readonly [string, ...string[]];
  /** The evidence from the rows and the product's source. */
  readonly reason: string;
  /** The label was added after the list of known races was closed, so that the times of all records stay comparable. */
  readonly isLater?: true;
}

export interface RealLabel extends LabelBase {
  readonly verdict: 'real';
  /** Any of them is right. A pair can have one for each of its requests. */
  readonly causes: readonly Cause[];
  /** The table that the finding should be named after. */
  readonly table: string;
}

interface OtherLabel extends LabelBase {
  /** Harmless: the overlap causes the difference, but no user would mind. False: the overlap does not cause it. */
  readonly verdict: 'harmless' | 'false';
}

export type Label = RealLabel | OtherLabel;

export interface Product {
  /** Also the name of the folder with its definition, settings and clicks. */
  readonly name: string;
  readonly packages: Packages;
  /** Model-labelled. */
  readonly labels: readonly Label[];
}

/** The races that a search has to find. */
export const knownRacesOf = ({ labels }: Product): Label[] => labels.filter(({ verdict, isLater }) => verdict === 'real' && !isLater);
