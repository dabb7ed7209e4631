import { expect, it } from 'vitest';
import { renderCheck } from './report-text.ts';

it('shows three anomalies of a kind, so that many of one kind do not hide another', () => {
  const anomalies = [...Array<string>(20).fill('lost'), 'stale'].map((kind, i) => ({ kind, message: `${kind} ${i}`, operations: [] }));
  const lines = renderCheck({ check: 'set', durationMs: 1, result: { verdict: 'violation', anomalies, counterexample: null, stats: {} } });
  expect(lines.slice(1)).toEqual(['  lost 0', '  lost 1', '  lost 2', '  stale 20', '  (--json lists 17 more)']);
});
