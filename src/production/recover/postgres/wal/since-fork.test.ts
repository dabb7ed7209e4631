import { expect, it } from 'vitest';
import { SinceFork } from './since-fork.ts';

const [FILE, FORK] = ['5/100', 1000];

const end = (since: SinceFork, xid: number, position: number, more = {}) =>
  since.ended({ xid, isCommit: true, subtransactions: [], dropped: [], timeMs: 1, ...more }, position);

const rootsOf = ({ transactions }: SinceFork) => transactions.inDatabase('5').map((one) => transactions.xidOf(transactions.rootOf(one)));
const holdsOf = ({ transactions }: SinceFork) => transactions.inDatabase('5').map((one) => transactions.holdOf(one));

it('every committed writer of a row joins its group, and one that aborted or committed before the fork does not', () => {
  const since = new SinceFork(FORK, null);
  since.written(9, FILE, 0, 1);
  since.written(10, FILE, 0, 7);
  end(since, 9, FORK - 1);
  end(since, 10, FORK);
  since.written(11, FILE, 1, 2);
  end(since, 11, FORK + 1);
  since.written(12, FILE, 2, 3);
  since.written(12, FILE, 7, 8);
  end(since, 12, FORK + 2, { isCommit: false });
  since.written(13, FILE, 2, 0);
  end(since, 13, FORK + 3);
  expect(rootsOf(since)).toEqual([10, 11, 11]);
  expect(since.historyOf(FILE)).toMatchObject({ liveVersions: 1, deletedOldRows: 1 });
});

it('the writes of a transaction and its savepoints are taken in the order of the log', () => {
  const since = new SinceFork(FORK, null);
  since.written(11, FILE, 0, 1);
  since.written(10, FILE, 1, 2);
  end(since, 10, FORK, { subtransactions: [11] });
  expect([since.historyOf(FILE).liveVersions, since.historyOf(FILE).replacers.get(1)]).toEqual([1, undefined]);
});

it('a row that INSERT ON CONFLICT took back does not hide the row that got its place', () => {
  const since = new SinceFork(FORK, null);
  since.written(10, FILE, 0, 1);
  since.withdrawn(10, FILE, 1);
  since.written(10, FILE, 0, 2);
  since.written(11, FILE, 0, 1);
  end(since, 11, FORK);
  end(since, 10, FORK + 1);
  expect(since.transactions.xidOf(since.historyOf(FILE).writers.get(1) ?? -1)).toBe(11);
});

it('a transaction that is older than the WAL, or that another loser has too, is held back', () => {
  const since = new SinceFork(FORK, 2 ** 32 - 1, [{ node: 'a:1', until: FORK + 2 }]);
  for (const [i, xid] of [2 ** 32 - 2, 3, 4].entries()) {
    since.written(xid, FILE, 0, i + 1);
    end(since, xid, FORK + i);
  }
  expect(holdsOf(since)).toEqual([
    'it may have begun before the oldest WAL that is left',
    'the losing side a:1 has it too, and may have undone it',
    null,
  ]);
});
