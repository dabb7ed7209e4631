/** Finds the writes whose identifiers a row contains. Without a foreign key, an equal value is the only sign of a reference. */
import { NumberList } from '../number-list.ts';
import { IdentifierIndex } from './identifier-index.ts';
import type { RowChange, Source, TableIdentifiers } from './table-identifiers.ts';

/** The issuer of a shared number that a client may have computed and used before it wrote the row that introduces it. */
export const ANY_TIME = -1;

export interface Issuer {
  readonly issuer: number;
  /** Whether both sides gave the identifier out. */
  readonly isShared: boolean;
  readonly source: TableIdentifiers;
}

export class References {
  readonly #index = new IdentifierIndex();
  readonly #issuers = new NumberList(Int32Array);
  readonly #isShared = new NumberList(Uint8Array);
  readonly #sources: Source[] = [];

  /** `writer` is the number of a transaction or group. Returns whether the row has a number that both sides gave out. */
  define(table: TableIdentifiers, change: RowChange, writer: number): boolean {
    let hasSharedNumber = false;
    for (const { tokens, source, isShared, isComputed } of table.introducedBy(change)) {
      const issuer = isShared && isComputed ? ANY_TIME : writer;
      hasSharedNumber ||= isShared;
      // All rows of a large transaction may have the same batch number.
      const isEquivalent = (entry: number): boolean =>
        this.#issuers.at(entry) === issuer && this.#sources[entry] === source && this.#isShared.at(entry) === Number(isShared);
      if (!this.#index.add(tokens, isEquivalent)) continue;
      this.#issuers.push(issuer);
      this.#isShared.push(Number(isShared));
      this.#sources.push(source);
    }
    return hasSharedNumber;
  }

  issuersOf(table: TableIdentifiers, change: RowChange, tokens = table.tokensIn(change)): readonly Issuer[] {
    const issuers: Issuer[] = [];
    this.#index.search(tokens.keys(), (entry, parts) => {
      const source = this.#sources[entry] as Source;
      const isShared = this.#isShared.at(entry) === 1;
      const isReference = (column: number): boolean =>
        (source.table !== table || !source.columns.includes(column)) && (isShared || !table.isLikelyOwnNumber(change, column));
      if (parts.some((part) => tokens.get(part)?.some(isReference)))
        issuers.push({ issuer: this.#issuers.at(entry), isShared, source: source.table });
    });
    return issuers;
  }
}
