import { describe, expect, it } from 'vitest';
import { buildView, type TraceRecord } from '../trace/index.ts';
import { excerptOf } from './excerpt.ts';
import type { CheckOutcome } from './report.ts';

/** One read on n2 and one message each millisecond. n1 leads from the start, and n2 claims the same term at 700 ms. */
function longTrace(): TraceRecord[] {
  const records: TraceRecord[] = [{ type: 'header', trace: 1, nodes: ['n1', 'n2'] }];
  const add = (ms: number, record: object): void => void records.push({ ...record, seq: records.length, timeNs: ms * 1e6 } as TraceRecord);
  const lead = (ms: number, node: string): void =>
    add(ms, { type: 'belief', node, subject: node, kind: 'role', value: 'leader', epoch: 1 });
  lead(0, 'n1');
  for (let ms = 0; ms < 1000; ms++) {
    const [read, message] = [
      { type: 'op', process: 0, f: 'read', node: 'n2' },
      { type: 'msg', from: 'n1', to: 'n2', id: ms, body: `m${ms}` },
    ];
    if (ms === 700) lead(ms, 'n2');
    add(ms, { ...read, phase: 'invoke' });
    add(ms, { ...message, phase: 'send' });
    add(ms + 0.5, { ...message, phase: 'deliver' });
    add(ms + 0.5, { ...read, phase: 'ok', value: ms });
  }
  return records;
}

const view = buildView(longTrace(), { keep: ['belief', 'msg'] });
const limits = { records: 200, operations: 10 };
const violated = (check: string, ...cited: number[][]): CheckOutcome[] => {
  const anomalies = cited.map((operations) => ({ kind: check, message: 'it is wrong', operations }));
  return [{ check, durationMs: 0, result: { verdict: 'violation', anomalies, counterexample: null, stats: {} } }];
};

describe('the excerpt of a long run', () => {
  it('keeps the offending operations, the messages before the last of them, and the states from earlier', () => {
    const { recording, marked, complete, operationsLeftOut } = excerptOf({ view, checks: violated('stale', [450, 500], [499]) }, limits);
    expect(marked.map((index) => recording.operations[index]?.result)).toEqual(['450', '499', '500']);
    expect([recording.violations[0]?.atUs, operationsLeftOut]).toEqual([500_500, 989]);
    expect(recording.messages.length).toBeLessThanOrEqual(100);
    const texts = recording.messages.map(({ text }) => text);
    for (let ms = Math.floor(complete[0] / 1000) + 1; ms <= 500; ms++) expect(texts).toContain(`m${ms}`);
    expect(complete[0]).toBeLessThan(450_000);
    expect(recording.nodes[0]?.states.at(-1)).toMatchObject({ leads: true, epoch: 1 });
  });

  it('gives a still picture only the offending operations if those between them do not fit', () => {
    const { recording } = excerptOf({ view, checks: violated('stale', [450, 500]) }, { ...limits, allOrNone: true });
    expect(recording.operations.map(({ result }) => result)).toEqual(['450', '500']);
  });

  it('finds a split brain in the beliefs', () => {
    const { recording, range } = excerptOf({ view, checks: violated('split-brain', []) }, limits);
    expect(recording.violations[0]?.atUs).toBe(700_000);
    expect([range[0] > 600_000, range[1] < 720_000]).toEqual([true, true]);
  });

  it('marks no moment for a violation whose moment is unknown', () => {
    const { recording, contradiction } = excerptOf({ view, checks: violated('convergence', []) }, limits);
    expect([recording.violations, contradiction?.message]).toEqual([[], 'it is wrong']);
  });
});

it('an operation without an answer stands on the lane of the server that was asked', () => {
  const records = [
    { type: 'header', trace: 1, nodes: ['n1', 'n2'] },
    { type: 'op', seq: 1, timeNs: 1e6, process: 0, f: 'read', phase: 'invoke', 'x-via': 'n2' },
    { type: 'msg', seq: 2, timeNs: 2e6, from: 'n2', to: 'n1', id: 1, body: 'ask', phase: 'send' },
  ] as TraceRecord[];
  const { recording } = excerptOf({ view: buildView(records), checks: [], detailedTrace: (write) => records.forEach(write) }, limits);
  expect(recording.operations.map(({ node }) => node)).toEqual([2]);
});
