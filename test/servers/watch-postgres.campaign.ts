import { expect, it } from 'vitest';
import { postgresTwoPrimaries } from '../../tools/drills/postgres-two-primaries.ts';
import { hasPostgres } from '../support/own-postgres.ts';

// How soon is measured by `npm run drill`. On a busy machine a late answer raises a false alert.
it.skipIf(!hasPostgres)('the drill: silent as long as one server leads, and two primaries are found (needs PostgreSQL)', async () => {
  const { foundAfterMs, falseAlerts } = await postgresTwoPrimaries.run(() => {}, new AbortController().signal);
  expect([foundAfterMs === null, falseAlerts]).toEqual([false, []]);
});
