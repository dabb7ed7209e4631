import { expect, it } from 'vitest';
import type { DescribedFinding } from '../../services/race-search/index.ts';
import { check } from '../check/check.ts';
import { parseArguments } from '../shell/arguments.ts';
import { recordingIo } from '../testing.ts';
import { limitCommand, shareTime } from './time-limit.ts';

const remedy = { kind: 'lock', status: 'pending', advice: '', code: [], result: '' } as const;
const FINDING: DescribedFinding = { name: 'race:a+a', kind: 'race', summary: '', details: [], remedies: [remedy] };

/** The seconds at which the search and the trials end, in a command that has loaded for ten seconds. */
function endsOf(limitSeconds: number, findings: readonly DescribedFinding[], ...options: string[]): readonly number[] {
  let seconds = 10;
  const io = { ...recordingIo(), nowMs: () => seconds * 1000, endAfter: (limitMs: number) => limitMs };
  const endMs = limitCommand(io, limitSeconds * 1000);
  const time = shareTime(parseArguments(check, ['program.mjs', ...options]), io, limitSeconds * 1000, () => endMs);
  return [() => time.searchesOn(findings), time.triesRemedies].map((goesOn) => {
    while (goesOn()) seconds++;
    return seconds;
  });
}

it('remedies get the last quarter of the limit, and at most five minutes', () => {
  expect(endsOf(100, [FINDING])).toEqual([72, 97]);
  expect(endsOf(1800, [FINDING])).toEqual([1497, 1797]);
});

it('a search without a remedy to try gets all the time', () => {
  expect(endsOf(100, [{ ...FINDING, remedies: [] }])).toEqual([97, 97]);
  expect(endsOf(100, [FINDING], '--no-remedies')).toEqual([97, 97]);
});
