import fc from 'fast-check';
import { describe, expect, it, test } from 'vitest';
import type { BeliefSegment, ReportBeliefs, ReportDocument } from '../src/verdicts/report/index.ts';
import { htmlReport } from '../src/verdicts/report/node/index.ts';
import { encodeColumn } from '../src/verdicts/report/testing.ts';
import { agreement } from './report/model/beliefs.ts';
import { buckets } from './report/model/buckets.ts';
import { checkFigures } from './report/model/check-figures.ts';
import { decodeColumn, decodeReport, type Report } from './report/model/decode.ts';
import { everything, operationAt, shownOperations } from './report/model/lanes.ts';
import { axisMarks, showDuration, showMoment } from './shared/format.ts';
import { contrast, faultColour, inkOn, okabeIto, statusColours } from './shared/palette.ts';
import { hostile, passing, violating } from './testing-reports.ts';

const [passed, violated] = [passing(), violating()];

const opened = (document: ReportDocument): Promise<Report> => decodeReport(htmlReport(document, '%%LIGHTCONE_DATA%%'));

describe('what is written is what is read', () => {
  const integers = fc.array(
    fc.oneof(
      fc.integer({ min: -1, max: 300 }),
      fc.maxSafeInteger().map((n) => Math.trunc(n / 8) + 0),
    ),
  );

  it.each(['plain', 'delta'] as const)('any whole numbers, coding %s', (coding) => {
    fc.assert(
      fc.property(integers, (numbers) => {
        expect([...decodeColumn(encodeColumn(numbers, coding), coding, new Float64Array(numbers.length))]).toEqual(numbers);
      }),
    );
  });

  it('places in a growing list, with -1 for none, coding recent', () => {
    fc.assert(
      fc.property(fc.array(fc.integer({ min: -1, max: 1000 })), (numbers) => {
        expect([...decodeColumn(encodeColumn(numbers, 'recent'), 'recent', new Int32Array(numbers.length))]).toEqual(numbers);
      }),
    );
  });

  it('every operation of a run: who, what, when, how it ended', async () => {
    const document = violated;
    const { history } = document.view;
    const { operations, meta } = await opened(document);
    expect(meta.counts.operations).toBe(history.count);
    for (let i = 0; i < history.count; i++) {
      expect(operations.process[i]).toBe(history.process[i]);
      expect(operations.begin[i]).toBe((history.invokeNs[i] as number) / 1000);
      if (operations.status[i] !== 2) expect(operations.end[i]).toBe((history.completeNs[i] as number) / 1000);
      else expect(operations.end[i]).toBe(Number.POSITIVE_INFINITY);
      expect(operations.nodeText(i)).toBe(history.nodes[history.node[i] as number] ?? '');
    }
    expect(operations.action(0)).toMatch(/^(get k\d = |put k\d := )/);
  });

  it('hostile texts come back to the letter', async () => {
    const document = hostile();
    const { meta, operations } = await opened(document);
    expect([meta.title, meta.seed, meta.rerun]).toEqual([document.title, document.seed, document.rerun]);
    expect(meta.keys).toEqual(document.view.header.nodes);
    expect(operations.count).toBe(document.view.history.count);
  });

  it('a history without times stands in its own order', async () => {
    const document = passed;
    const { meta, operations } = await opened({ ...document, view: { ...document.view, timed: false } });
    expect([meta.timed, operations.begin[0], operations.moment(5)]).toEqual([false, document.view.history.invoke[0], '#5']);
  });
});

describe('beliefs', () => {
  const row = (node: string, ...segments: BeliefSegment[]): ReportBeliefs => ({ node, subject: 'group', segments });

  it('agree, differ, and two leaders of one epoch are told apart', () => {
    const rows = [
      row('a', [0, 'follower', '', 0], [10, 'leader', 'a', 1]),
      row('b', [0, 'follower', '', 0], [20, 'follower', 'a', 1], [30, 'leader', 'b', 2], [40, 'leader', 'b', 1]),
    ];
    expect(agreement(rows, 50)).toEqual([
      { from: 0, to: 10, agreement: 'none' },
      { from: 10, to: 20, agreement: 'differ' },
      { from: 20, to: 30, agreement: 'agree' },
      { from: 30, to: 40, agreement: 'two-leaders' },
      { from: 40, to: 50, agreement: 'split-brain' },
    ]);
  });

  it('a node that was killed holds nothing true until it is back', async () => {
    const { meta } = await opened(violated);
    const kill = meta.faults.find(({ fault }) => fault === 'kill');
    const segments = meta.beliefs.find(({ node }) => node === kill?.nodes[0])?.segments ?? [];
    expect(segments.filter(([x]) => x >= (kill?.from ?? 0) && x < (kill?.to ?? 0))).toEqual([[kill?.from, 'down', '', null]]);
  });
});

describe('latency, rate and order', () => {
  it('quantiles are those of the sorted latencies of each step', async () => {
    const { operations, meta } = await opened(violated);
    const { rows } = shownOperations(operations, everything);
    const result = buckets(operations, rows, [meta.from, meta.to], 7, true, 1);
    const width = (meta.to - meta.from) / 7;
    for (let b = 0; b < 7; b++) {
      const inside = [...rows].filter(
        (i) => operations.status[i] === 0 && Math.floor(((operations.begin[i] as number) - meta.from) / width) === b,
      );
      const sorted = inside.map((i) => ((operations.end[i] as number) - (operations.begin[i] as number)) / 1000).sort((x, y) => x - y);
      expect(result.p50[b]).toBe(sorted[Math.ceil(sorted.length * 0.5) - 1]);
      expect(result.p99[b]).toBe(sorted[Math.ceil(sorted.length * 0.99) - 1]);
    }
    const counted = result.rates.flat().reduce((sum, rate) => sum + rate, 0) * (width / 1e6);
    expect(Math.round(counted)).toBeGreaterThanOrEqual(meta.count - 2);
  });

  it('a filter leaves its lanes only, and finds what is under a point', async () => {
    const { operations } = await opened(passed);
    const shown = shownOperations(operations, { ...everything, process: 3 });
    expect(shown.lanes.map(({ process }) => process)).toEqual([3]);
    const lane = shown.lanes[0] as (typeof shown.lanes)[number];
    const row = lane.rows[5] as number;
    expect(operationAt(operations, lane, ((operations.begin[row] as number) + (operations.end[row] as number)) / 2, 0)).toBe(row);
  });
});

describe('words and colours', () => {
  it('times are as exact as they need to be', () => {
    expect([showMoment(1_500_000, true), showMoment(0, true), showMoment(20_000_000, true, 0), showMoment(7, false)]).toEqual([
      '1.5 s',
      '0 s',
      '20 s',
      '#7',
    ]);
    expect([showDuration(0.0123), showDuration(12.345), showDuration(1234), showDuration(90_000)]).toEqual([
      '12.3 µs',
      '12.3 ms',
      '1.23 s',
      '1.5 min',
    ]);
    expect(axisMarks(0, 10_000_000, 5, true).map(({ text }) => text)).toEqual(['0 s', '2 s', '4 s', '6 s', '8 s', '10 s']);
  });

  it('words on a colour have a contrast of 4.5', () => {
    const used = [...Object.values(okabeIto), ...statusColours, faultColour];
    expect(used.filter((colour) => contrast(inkOn(colour), colour) < 4.5)).toEqual([]);
  });
});

test('a check shows what was judged and found; how the checker worked is apart', () => {
  const stats = { steps: 12_345, operations: 1, staleReads: 2, peakBytes: 99, byWgl: 0 };
  expect(checkFigures(stats)).toEqual({ reader: '1 operation, 2 stale reads', own: 'steps 12,345, peak bytes 99, by wgl 0' });
  expect(checkFigures({})).toEqual({ reader: '', own: '' });
});
