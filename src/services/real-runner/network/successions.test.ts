import { expect, it } from 'vitest';
import { Successions } from './successions.ts';
import type { Link } from './tap.ts';

it('a statement goes to the request that expects it, then to that of its connection, then to the longest waiting', () => {
  const successions = new Successions();
  const [shared, own] = [{}, {}] as [Link, Link];
  const [alone, a, b] = [{ operation: 'buy' }, { operation: 'buy' }, { operation: 'buy' }];
  for (const statement of ['read', 'write']) successions.note(alone, shared, statement, true);
  successions.note(a, shared, 'read', true);
  expect(successions.choose([a, b], shared, 'read')).toBe(b);
  expect(successions.choose([a, b], shared, 'write')).toBe(a);
  successions.note(b, shared, 'read', false);
  expect(successions.choose([b, a], shared, 'write')).toBe(a);
  successions.note(b, own, 'read', false);
  expect(successions.choose([a, b], own, 'write')).toBe(b);
});
