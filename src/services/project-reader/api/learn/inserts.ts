/** INSERT statements for rows that the API cannot make: the first account, or a row that every account refers to. */
import { flatten } from '../../../recording/index.ts';
import { MADE_UP_PASSWORD } from '../workflow/workflow.ts';

export interface Column {
  readonly name: string;
  /** `data_type` of information_schema, in lower case. */
  readonly type: string;
  /** The name of a type of PostgreSQL, such as that of an enum. */
  readonly typeName: string;
  /** It is NOT NULL, and the database gives it no value. */
  readonly needsValue: boolean;
}

/** The ways in which a service may store `MADE_UP_PASSWORD`: bcrypt, Argon2id, and as it is. */
export const STORED_PASSWORDS = [
  '$2a$04$t0.cnUQZtpk5YbKlzxErN.W.48POzdLZr4aOfsYa1TDATi3Gf67s.',
  '$argon2id$v=19$m=1024,t=2,p=1$bGlnaHRjb25lLXNhbHQxNg$jgCto542ZQGFWfSpVW+pnfPsg+ngqm5F0PnUHe6UPuY',
  MADE_UP_PASSWORD,
];

export const isPasswordColumn = (name: string): boolean =>
  /^(user|hashed|encrypted)?(password|senha|passwd)(hash|digest)?$|^hash$/.test(flatten(name));

/** A row of information_schema.columns. MySQL and PostgreSQL have different fields, and write their names differently. */
export function readColumn(row: { readonly [field: string]: unknown }): Column {
  const fields = Object.fromEntries(Object.entries(row).map(([name, value]) => [name.toLowerCase(), value]));
  const isFilled = fields.is_identity === 'YES' || fields.is_generated === 'ALWAYS' || /auto_increment/.test(String(fields.extra));
  return {
    name: String(fields.column_name),
    type: String(fields.data_type).toLowerCase(),
    typeName: String(fields.udt_name),
    needsValue: fields.is_nullable === 'NO' && fields.column_default === null && !isFilled,
  };
}

/** SQL for a value of the column. `key` is SQL for a text that differs from row to row, since the column may be unique. */
export function madeUpSql({ name, type, typeName }: Column, key: string, isMysql: boolean): string {
  const digest = `md5(${key})`;
  if (type === 'uuid') return isMysql ? digest : `${digest}::uuid`;
  if (type === 'user-defined' && typeName !== 'citext') return `enum_first(NULL::"${typeName.replaceAll('"', '""')}")`;
  if (type === 'boolean') return /active|enabled|verified|confirmed/i.test(name) ? 'true' : 'false';
  if (/int|numeric|decimal|double|real|float|enum/.test(type)) return '1';
  if (/date|time/.test(type)) return 'now()';
  if (/json|array/.test(type)) return "'{}'";
  if (/^(user)?role$/.test(flatten(name))) return "'user'";
  // Services often demand that a text id has the form of a UUID.
  const parts = [`left(${digest}, 8)`, "'-0000-4000-8000-'", `right(${digest}, 12)`];
  return /^(id|uuid)$/i.test(name) ? `concat(${parts.join(', ')})` : `left(${digest}, 8)`;
}
