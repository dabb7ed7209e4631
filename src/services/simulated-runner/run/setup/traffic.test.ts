import { expect, it } from 'vitest';
import { Traffic } from './traffic.ts';

function mayReadOnServer(...pieces: readonly string[]): boolean {
  const traffic = new Traffic();
  for (const piece of pieces) traffic.sent(1, 2, { kind: 'data', fromOpener: true, port: 1, target: 5432, data: Buffer.from(piece) });
  return traffic.mayReadOnServer;
}

it.each([
  "COPY stock (id, n)\nFROM '/data/stock.csv' WITH CSV",
  "copy stock from program 'cat stock.csv'",
  "EXECUTE format('COPY stock FROM %L', path)",
  "SELECT pg_read_binary_file('/data/logo.png')",
  "SELECT lo_import('/data/logo.png')",
  'CREATE EXTENSION file_fdw',
  'CREATE FUNCTION f() RETURNS text AS $$ return 1 $$ LANGUAGE plpython3u',
  "LOAD DATA INFILE '/data/stock.csv' INTO TABLE stock",
  "INSERT INTO logos VALUES (LOAD_FILE('/data/logo.png'))",
])('a server may read a file for %s, wherever the statement is split', (statement) => {
  for (let at = 0; at < statement.length; at++) expect(mayReadOnServer(statement.slice(0, at), statement.slice(at))).toBe(true);
});

it.each(['COPY stock FROM STDIN', "INSERT INTO notes VALUES ('a copy from the archive')", 'CREATE FUNCTION f() LANGUAGE plpgsql'])(
  'a server reads no file for %s',
  (statement) => expect(mayReadOnServer(statement)).toBe(false),
);
