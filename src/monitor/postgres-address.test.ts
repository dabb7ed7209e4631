import { expect, it } from 'vitest';
import { parsePostgresAddress } from './postgres-address.ts';

it('is read as libpq reads it, with user and password from the environment where it has none', () => {
  const given = parsePostgresAddress('postgresql://kim:a%2Fb@[::1]:6000/shop?sslmode=disable', 1, { PGPASSWORD: 'other' });
  expect(given).toEqual({ node: '[::1]:6000', host: '::1', port: 6000, login: { user: 'kim', database: 'shop', password: 'a/b' } });
  const short = parsePostgresAddress('postgres://10.0.0.1', 1, { PGUSER: 'watcher', PGPASSWORD: 'hidden' });
  expect(short).toEqual({
    node: '10.0.0.1:5432',
    host: '10.0.0.1',
    port: 5432,
    login: { user: 'watcher', database: 'postgres', password: 'hidden' },
  });
  expect(parsePostgresAddress('postgres://10.0.0.1', 1).login).toEqual({ user: 'postgres', database: 'postgres' });
});

it.each([
  ['10.0.0.1:5432', 'is not a PostgreSQL address: write postgres://USER@HOST:PORT/DATABASE'],
  ['postgres://kim:hidden', 'cannot be read'],
  ['postgres://kim:12/hidden@10.0.0.1', 'has an @ behind the host'],
  ['postgres://kim:12#hidden@10.0.0.1', 'has an @ behind the host'],
  ['postgres://kim:hidden%zz@10.0.0.1', 'has a % that is not followed by two digits'],
  ['postgres://kim:hidden@%2Frun%2Fpostgresql', 'names no host'],
  ['postgres:///hidden', 'names no host'],
  ['postgres://10.0.0.1?sslmode=hidden', 'needs one of disable, allow, prefer, require, verify-ca, verify-full as sslmode'],
  ['postgres://10.0.0.1?password=hidden', 'has parameters that are not supported'],
])('%s is refused without repeating it', (text, reason) => {
  let message = '';
  try {
    parsePostgresAddress(text, 2);
  } catch (error) {
    ({ message } = error as Error);
  }
  expect(message).toContain(`address 2 ${reason}`);
  expect(message).not.toMatch(/hidden|kim/);
});
