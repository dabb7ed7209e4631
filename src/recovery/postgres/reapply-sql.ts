/** The SQL file that applies the loser's changes without a conflict to the winner. It is one transaction, and holds no command of psql. */
import type { Change } from './change.ts';
import { advanceStatement, type Sequence } from './sequences.ts';
import { literal, quoted, TEXT_SETTINGS } from './sql-text.ts';
import { rowTextOf, sourceOf, sqlNameOf, type Table } from './tables.ts';

const HEADER = `-- Writes that only the losing side of a split brain had, and that conflicted with nothing when they were saved.
-- Review them, delete those that you do not want, and run this file once, as a superuser, on the primary:
--   psql -X -q -v ON_ERROR_STOP=1 -d DATABASE -f FILE
-- Triggers do not fire, because the rows that they wrote are here too. If an insert fails, nothing is applied.
-- A change marked PARTIAL is half of a transaction, such as one side of a transfer: decide on it first.
-- An update or deletion is skipped, with a warning, if its row has changed since it was saved.
`;

export function beginning(database: string, sequences: readonly Sequence[]): string {
  const settings = Object.entries(TEXT_SETTINGS).map(([name, value]) => `SET LOCAL ${name} = ${literal(value)};\n`);
  const check = `BEGIN IF current_database() <> ${literal(database)} THEN RAISE EXCEPTION 'this file is for the database %', ${literal(database)}; END IF; END`;
  return [
    `${HEADER}BEGIN;\n`,
    ...settings,
    'SET LOCAL session_replication_role = replica;\n',
    `DO ${literal(check)};\n`,
    'CREATE TEMP TABLE skipped (change bigint) ON COMMIT DROP;\n\n',
    ...sequences.map(advanceStatement),
    '\n',
  ].join('');
}

/** `session_replication_role` does not stop these triggers. */
export function switchingTriggers(tables: ReadonlySet<Table>, state: 'on' | 'off'): string {
  const statements = [...tables].flatMap((table) =>
    table.stubbornTriggers.map(
      ({ name, mode }) => `ALTER TABLE ${sourceOf(table)} ${state === 'on' ? `ENABLE ${mode}` : 'DISABLE'} TRIGGER ${quoted(name)};\n`,
    ),
  );
  return statements.join('');
}

export const ENDING = `
DO $$ BEGIN
  IF EXISTS (TABLE pg_temp.skipped) THEN
    RAISE WARNING 'skipped, because their rows have changed since: changes %', (SELECT string_agg(change::text, ', ') FROM pg_temp.skipped);
  END IF;
END $$;
COMMIT;
`;

/** A key's own equality operator may be in a schema that is not searched. */
function keyCondition(table: Table, values: readonly (string | null)[]): string {
  const operators = new Map(
    table.unique.flatMap(({ parts, isExclusion }) => (isExclusion ? [] : parts.map((part) => [part.column, part.operator]))),
  );
  const conditions = (table.key ?? []).map((name) => {
    const operator = operators.get(name)?.replace('OPERATOR(pg_catalog.=)', '=') ?? '=';
    return `t.${quoted(name)} ${operator} ${literal(values[table.columns.findIndex((column) => column.name === name)] ?? null)}`;
  });
  return conditions.join(' AND ');
}

/** `number` names the change in the warning, and in the file of rows. Empty: only generated columns differ. */
export function statementOf(table: Table, { kind, row, winnerRow, winnerHash }: Change, number: number): string {
  const written = table.columns.flatMap(({ name, isGenerated }, i) =>
    isGenerated || (kind === 'updated' && row?.[i] === winnerRow?.[i]) ? [] : [{ name: quoted(name), value: literal(row?.[i] ?? null) }],
  );
  if (kind === 'inserted') {
    const [names, values] = [written.map(({ name }) => name), written.map(({ value }) => value)];
    return `INSERT INTO ${sqlNameOf(table)} (${names.join(', ')}) OVERRIDING SYSTEM VALUE VALUES (${values.join(', ')});\n`;
  }
  if (written.length === 0) return '';
  const action =
    kind === 'deleted'
      ? `DELETE FROM ${sourceOf(table)} t`
      : `UPDATE ${sourceOf(table)} t SET ${written.map(({ name, value }) => `${name} = ${value}`).join(', ')}`;
  return `WITH done AS (${action} WHERE ${keyCondition(table, winnerRow ?? [])}
  AND md5(${rowTextOf(table, 't')}) = '${winnerHash}' RETURNING 1) INSERT INTO pg_temp.skipped SELECT ${number} WHERE NOT EXISTS (TABLE done);\n`;
}
