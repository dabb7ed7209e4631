import { expect, it } from 'vitest';
import { withoutDatabases } from './tools.ts';

it.each([
  ['TURSO_DATABASE_URL=libsql://shop.example', 'TURSO_DATABASE_URL=libsql://no-database.invalid/none'],
  ['TURSO_URL="https://shop.example/x"', 'TURSO_URL="https://no-database.invalid/none"'],
  ['DATABASE_URL=file:/srv/shop.db', 'DATABASE_URL=file:./no-database.invalid'],
  ['RDS_HOSTNAME=shop.example', 'RDS_HOSTNAME=no-database.invalid'],
  ['export DB_HOST_PROD=shop.example', 'export DB_HOST_PROD=no-database.invalid'],
  ['SQL_HOST=shop.example', 'SQL_HOST=no-database.invalid'],
  ['DATABASE_URL=file:./dev.db', 'DATABASE_URL=file:./dev.db'],
  ['PUBLIC_URL=https://shop.example', 'PUBLIC_URL=https://shop.example'],
])('a build gets %s as %s', (given, wanted) => {
  expect(withoutDatabases(given)).toBe(wanted);
});
