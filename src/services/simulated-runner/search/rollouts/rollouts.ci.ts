import { afterAll, expect, it } from 'vitest';
import { operationsFor, searchRollouts, servingActions, upgradeOf, WITH_POSTGRES } from '../../testing/releases.ts';
import { createFolder } from '../../testing.ts';
import { explainFindings } from '../findings/explain-findings.ts';

afterAll(createFolder());

const users = (column: string): string =>
  servingActions(`{ add: (key) => rows('INSERT INTO users (${column}) VALUES ($1)', key) }`, WITH_POSTGRES);
const old = { 'server.mjs': users('name'), 'migrations/1.sql': 'CREATE TABLE users (name text);' };
const definition = { databases: ['postgres'], setup: 'new/migrations', operations: operationsFor('add'), settleMs: 0 };

it('a rollout fails at a renamed column, and its report names the migration and the release of each step', async () => {
  const changes = { 'server.mjs': users('title'), 'migrations/2.sql': 'ALTER TABLE users RENAME name TO title;' };
  const simulated = upgradeOf(old, changes, definition);
  const { outcome, text, judged } = await searchRollouts(simulated, 1);
  expect(outcome).toEqual(['violation', 'upgrade:users:42703']);
  expect(text).toMatch(/^the operation add works with each release alone, but fails on n\d \(old\) with HTTP_500$/m);
  expect(text).toContain('Before that, the migration migrations/2.sql sent: ALTER TABLE users RENAME name TO title');
  const { value } = await explainFindings(simulated, judged.findings, { limitMs: 0, nowMs: () => 0 }).next();
  const statements = value?.run?.explanation?.steps.filter(({ kind }: { kind: string }) => kind === 'statement');
  expect(statements).toMatchObject([
    { text: expect.stringMatching(/^ALTER TABLE/), notes: ['migration'] },
    { text: expect.stringMatching(/^INSERT INTO users \(name\)/), notes: ['old'], failed: true },
  ]);
});
