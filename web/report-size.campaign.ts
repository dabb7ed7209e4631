import { describe, expect, it } from 'vitest';
import { htmlReport } from '../src/verdicts/report/node/index.ts';
import { decodeReport } from './report/model/decode.ts';
import { documentOf, large, passing } from './testing-reports.ts';

describe('size', () => {
  it('too many operations are thinned, those that a check names kept, and the report says so', async () => {
    const view = large(400_000);
    const document = documentOf(view, 'huge');
    const result = {
      verdict: 'violation',
      anomalies: [],
      counterexample: { operations: [1, 77_777], story: ['a', 'b'] },
      stats: {},
    } as const;
    const html = htmlReport({ ...document, checks: [{ check: 'x', durationMs: 1, result }] }, '%%LIGHTCONE_DATA%%');
    expect(html.length).toBeLessThan(3_000_000);
    const { meta, operations } = await decodeReport(html);
    expect([meta.counts.operations, meta.everyNth > 1, meta.leftOut.length]).toEqual([400_000, true, 1]);
    expect(meta.checks[0]?.counterexample?.operations.map((i) => operations.number(i))).toEqual([1, 77_777]);
  });

  it('logs too long keep the lines around faults', async () => {
    const document = passing();
    const noise = Array.from({ length: 60_000 }, (_, i) => ({ text: `line ${i} ${'x'.repeat(300)}`, timeNs: i * 400_000 }));
    const html = htmlReport({ ...document, logs: [{ node: 'n1', lines: noise }] }, '%%LIGHTCONE_DATA%%');
    const { meta } = await decodeReport(html);
    expect(html.length).toBeLessThan(3_000_000);
    expect(meta.leftOut[0]).toMatch(/^[\d,]+ log lines are left out/);
    const start = meta.faults[0]?.from as number;
    expect(meta.logs.some(([, x]) => Math.abs((x as number) - start) <= 400)).toBe(true);
  });
});
