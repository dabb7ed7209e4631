import { expect, it } from 'vitest';
import type { RealResult } from '../../../services/real-runner/index.ts';
import { judgeResult } from './outcome.ts';

const gone = { name: 'race:buy+buy', orders: 4 };

it.each([
  [[], 'pass', gone],
  [['buy never overlapped with another request'], 'unknown', undefined],
])('with the gaps %j the verdict is %s, and only a pass says that the finding is gone', (gaps, verdict, expected) => {
  const compared = { findings: [], review: [], left: [], notTested: [], gaps, gone } as unknown as RealResult;
  const circumstances = { keepGoing: true, only: gone.name, notTested: [], isNarrowed: true, isInterrupted: false, error: undefined };
  const { result, comparison } = judgeResult({ name: 'shop', accept: {} }, compared, circumstances);
  expect([result.verdict, comparison?.gone]).toEqual([verdict, expected]);
});

it('the general limits share the last line', () => {
  const compared = { findings: [], left: [], notTested: ['a limit'], generalLimits: ['files', 'late work'] } as unknown as RealResult;
  const circumstances = { keepGoing: true, notTested: [], generalLimits: ['other faults'], isNarrowed: false, isInterrupted: false };
  const { result } = judgeResult({ name: 'shop', accept: {} }, compared, circumstances);
  expect(result.notTested).toEqual(['a limit', 'in general, files, late work, other faults']);
});
