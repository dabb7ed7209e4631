import { expect, it } from 'vitest';
import type { Remedy } from '../race-search/index.ts';
import { bestRemedyLines, remedyLines } from './remedy-lines.ts';

const immediate: Remedy = {
  kind: 'immediate-transaction',
  status: 'works',
  advice: 'Begin each transaction that writes with BEGIN IMMEDIATE.',
  inFramework: 'In GORM, add _txlock=immediate to the DSN.',
  followUp: 'Set PRAGMA busy_timeout, so that other writers wait.',
  code: ['BEGIN IMMEDIATE'],
  result: 'Tried in 2 orders.',
};
const failed: Remedy = { ...immediate, status: 'fails' };

it("the best remedy has its framework's call and its follow-up, and does not repeat a statement of its advice", () => {
  const lines = bestRemedyLines([failed, immediate], 100);
  expect(lines).toEqual([
    'Remedy (tried, works): Begin each transaction that writes with BEGIN IMMEDIATE. In GORM, add',
    '  _txlock=immediate to the DSN. Set PRAGMA busy_timeout, so that other writers wait.',
  ]);
  expect(remedyLines([immediate], 100)).toEqual([...lines, '  Tried in 2 orders.']);
});

it("a statement that the framework's call has to send is printed", () => {
  const lock = { ...immediate, code: ['SELECT pg_advisory_xact_lock(1)'] };
  expect(bestRemedyLines([lock], 100).at(-1)).toBe('    SELECT pg_advisory_xact_lock(1)');
});

it("an isolation level is not repeated in SQL beside the framework's setting", () => {
  const inFramework = 'In Active Record, use transaction(isolation: :serializable).';
  const serializable = { ...immediate, inFramework, code: ['SET TRANSACTION ISOLATION LEVEL SERIALIZABLE'] };
  expect(bestRemedyLines([serializable], 100).join()).not.toContain('SET TRANSACTION');
});

it('one line says what is left to do if every remedy has failed', () => {
  expect(bestRemedyLines([failed], 100, '  ')).toEqual([expect.stringMatching(/^ {2}No tried remedy works.* Change the code/)]);
});
