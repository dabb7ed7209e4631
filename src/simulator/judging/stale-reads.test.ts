import { describe, expect, test } from 'vitest';
import type { Value } from '../../base/core/index.ts';
import { buildView, type OperationRecord } from '../../verdicts/trace/index.ts';
import { judgeStaleReads } from './stale-reads.ts';

/** Process, function, key, value, when it began and ended, revision; `seen`: what a read got, or how a write ended. */
type Row = readonly [process: number, f: 'read' | 'write', value: Value, from: number, to: number, revision?: number];

/** Reads and writes of one key; the last row is a stale read. */
function judged(rows: readonly Row[], minRevision = 0): string | null {
  const records = rows.flatMap(([process, f, value, from, to, revision]): OperationRecord[] => {
    const same = { type: 'op', process, f, key: 'x' } as const;
    const begin: OperationRecord = { ...same, phase: 'invoke', seq: from, ...(f === 'write' ? { value } : {}) };
    if (to < 0) return [begin];
    return [begin, { ...same, phase: 'ok', seq: to, ...(f === 'read' ? { value } : {}), ...(revision === undefined ? {} : { revision }) }];
  });
  const { history } = buildView([{ type: 'header', trace: 1 }, ...records.sort((a, b) => a.seq - b.seq)]);
  const row = rows
    .map(([, , , from]) => from)
    .sort((a, b) => a - b)
    .indexOf((rows.at(-1) as Row)[3]);
  return judgeStaleReads(history, [{ row, minRevision }]);
}

const first: Row = [1, 'write', 'a', 0, 1, 1];
const second: Row = [1, 'write', 'b', 2, 3, 5];

describe('a read that may be old', () => {
  test.each<[string, readonly Row[], number?]>([
    ['gets what was there before', [first, second, [2, 'read', 'a', 4, 5, 3]]],
    ['gets nothing where nothing was there yet', [first, second, [2, 'read', null, 4, 5, 0]]],
    ['gets what is being written', [first, [1, 'write', 'b', 2, 9, 5], [2, 'read', 'b', 4, 5, 5]]],
    ['gets a value whose write was never answered', [first, [1, 'write', 'b', 2, -1], [2, 'read', 'b', 4, 5, 7]]],
    ['gets the newest value that it asked for', [first, second, [2, 'read', 'b', 4, 5, 5]], 5],
    ['may name no revision', [first, second, [2, 'read', 'a', 4, 5]], 4],
  ])('%s', (_fact, rows, minRevision) => {
    expect(judged(rows, minRevision)).toBeNull();
  });

  test.each<[string, readonly Row[], number, string]>([
    ['a revision older than what it asked for', [first, second, [2, 'read', 'a', 4, 5, 3]], 4, 'that is older than what it asked for'],
    ['a value older than what it asked for', [first, second, [2, 'read', 'a', 4, 5]], 5, '"b" had taken its place at revision 5'],
    ['nothing where something was', [first, second, [2, 'read', null, 4, 5, 3]], 0, '"a" had taken its place at revision 1'],
    ['a value that was gone at its revision', [first, second, [2, 'read', 'a', 4, 5, 6]], 0, '"b" had taken its place at revision 5'],
    ['a value newer than its revision', [first, second, [2, 'read', 'b', 4, 5, 3]], 0, 'that was written at revision 5'],
    ['a value that nobody wrote', [first, [2, 'read', 'c', 4, 5, 1]], 0, 'nobody had written that there'],
    ['a value from the future', [first, [1, 'write', 'b', 6, 7], [2, 'read', 'b', 4, 5]], 0, 'that was written only later'],
    ['a revision from the future', [first, [1, 'write', 'b', 6, 7, 5], [2, 'read', 'a', 4, 5, 6]], 0, 'there was no such revision yet'],
  ])('never gets %s', (_fact, rows, minRevision, why) => {
    expect(judged(rows, minRevision)).toContain(why);
  });
});
