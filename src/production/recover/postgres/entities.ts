/**
 * An entity is what several rows describe together, such as an account with its events. A row belongs to the entities that the leading
 * columns of its unique keys name, and refers to others by its further columns. Names of columns only ever add a reference.
 */
import { groupBy } from '../../../base/core/index.ts';
import { isForeignKey } from './numbers/table-identifiers.ts';
import type { Row } from './session.ts';
import type { Table, Uniqueness } from './tables.ts';

export type LeadingPart = Uniqueness['parts'][number] & { readonly predicate: string; readonly isComposite: boolean };

/** The first part of each unique key or exclusion constraint. In a key such as `(version, stream)`, the first text or UUID leads too. */
export function leadingPartsOf(table: Table): readonly LeadingPart[] {
  const isText = (name: string | null): boolean =>
    table.columns.some((column) => column.name === name && /uuid|text|char/.test(column.type));
  return table.unique.flatMap(({ parts, predicate }) => {
    const text = isForeignKey(table, parts[0]?.column ?? '') ? 0 : parts.findIndex(({ column }) => isText(column));
    const leading = parts.filter((_, i) => i === 0 || i === text);
    return leading.map((part) => ({ ...part, predicate, isComposite: parts.length > 1 }));
  });
}

/** The words of a name without their plural endings, so that `fromCompanyId` has the word of `companies`. */
const wordsOf = (name: string): readonly string[] =>
  name
    .split(/[^\p{L}]+|(?<=\p{Ll})(?=\p{Lu})/u)
    .map((word) => word.toLowerCase().replace(/(?<=.)(id|[iesy])+$|^id$/, ''))
    .filter((word) => word !== '');

export class Entities {
  readonly #tables: ReadonlyMap<number, Table>;
  readonly #byLastWord: ReadonlyMap<string | undefined, readonly Table[]>;
  readonly #bySchemaAndWord: ReadonlyMap<string, readonly Table[]>;

  constructor(tables: ReadonlyMap<number, Table>) {
    this.#tables = tables;
    const roots = [...tables.values()].filter(({ within }) => within.length === 1);
    this.#byLastWord = groupBy(roots, ({ name }) => wordsOf(name).at(-1));
    this.#bySchemaAndWord = groupBy(roots, ({ schema, name }) => `${schema}.${wordsOf(name).at(-1)}`);
  }

  /** Names a column or an expression alike in all partitions. */
  columnId(oid: number, column: string): string {
    return `${this.#tables.get(oid)?.root}.${column}`;
  }

  /** The other tables that a column without a foreign key is named after, in its own schema if that has any. */
  tablesNamedBy(table: Table, column: string): readonly Table[] {
    const named = wordsOf(column).flatMap(
      (word) => this.#bySchemaAndWord.get(`${table.schema}.${word}`) ?? this.#byLastWord.get(word) ?? [],
    );
    return isForeignKey(table, column) ? [] : named.filter(({ oid }) => !table.within.includes(oid));
  }

  /** The ids of the columns that a column refers to. */
  targetsOf(table: Table, column: string): readonly string[] {
    const declared = table.foreignKeys.flatMap((key) =>
      key.columns.filter(({ own }) => own === column).map(({ parent }) => this.columnId(key.parent, parent)),
    );
    const named = this.tablesNamedBy(table, column).flatMap((parent) =>
      leadingPartsOf(parent).map((part) => this.columnId(parent.oid, part.column ?? part.expression)),
    );
    return [...new Set([...declared, ...named])];
  }

  /** Equal values in two columns name the same entity if the columns share a domain. Columns of one name do, except for `id`. */
  domainsOf(table: Table, column: string): readonly string[] {
    const name = wordsOf(column).join('_');
    return [this.columnId(table.oid, column), ...this.targetsOf(table, column), ...(name === '' ? [] : [`${table.schema}.${name}`])];
  }

  /** Returns a function that names the entities of a row which may have further rows in its table. An expression names the whole table. */
  compositesIn(table: Table): (row: Row | null) => readonly string[] {
    const parts = leadingPartsOf(table).filter(({ isComposite }) => isComposite);
    const places = parts.map(
      ({ column }) => [this.columnId(table.oid, column ?? ''), table.columns.findIndex(({ name }) => name === column)] as const,
    );
    return (row) =>
      places.flatMap(([id, i]) => (row === null || row[i] === null ? [] : [`${id} ${row[i]?.toLowerCase().replace(/\.0+$/, '') ?? ''}`]));
  }
}
