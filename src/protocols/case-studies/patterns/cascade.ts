/** One damaged value that services copy from each other, with and without isolation boundaries. */
import { DAMAGED_PRICE, PRICE, priceFeed, SYNC_MS } from '../protocols/price-feed.ts';
import { answersOf, breaks, isClean, runScript, type ScriptedRun } from '../scripted-run.ts';
import { illustration, type Study, type StudyRun, timeInWords } from '../study.ts';

const SERVICES = 6;
const CELL_SIZE = 2;
const DAMAGE_MS = 500;

const damaged = (cellSize: number): ScriptedRun =>
  runScript(priceFeed, {
    nodes: SERVICES,
    durationMs: 12_000,
    settings: { cellSize },
    operations: [
      { atMs: DAMAGE_MS, node: 'n1', f: 'damage' },
      ...Array.from({ length: SERVICES }, (_, i) => ({ atMs: 10_800, node: `n${i + 1}`, f: 'read' })),
    ],
  });

const wrongIn = (run: ScriptedRun): number => answersOf(run).filter(({ reads, result }) => reads && result !== `$${PRICE}`).length;
const share = (count: number): string => `${count} of ${SERVICES} wrong`;

const told = (role: StudyRun['role'], design: string, run: ScriptedRun, shown: boolean, story: readonly string[]): StudyRun => ({
  role,
  design,
  outcome: share(wrongIn(run)),
  shown,
  story,
  picture: { kind: 'cluster', ...run, fromMs: 0, pauseMs: 1000, endMs: 11900, selected: SERVICES },
});

export function cascade(): Study {
  const [open, isolated] = [damaged(0), damaged(CELL_SIZE)];
  const lastUs = open.recording.nodes[SERVICES - 1]?.states.at(-1)?.atUs ?? 0;
  return {
    name: 'cascade',
    title: 'A cascade',
    basis: illustration('A small model of services that copy data from each other.'),
    setup: `A line of ${SERVICES} services holds a price of $${PRICE}. Every ${SYNC_MS / 1000} s each hands its copy to the next. A bug at n1 turns its copy into $${DAMAGED_PRICE}. The other five are correct programs.`,
    question: {
      text: 'Ten seconds later, customers ask every service. How many are wrong?',
      choices: [1, CELL_SIZE, SERVICES].map(share),
      answer: share(wrongIn(open)),
    },
    runs: [
      told('failure', 'Everybody trusts the one before', open, breaks(open, 'containment') && wrongIn(open) === SERVICES, [
        `Each service faithfully replaces its good copy with the bad one. The last is reached after **${timeInWords(lastUs - DAMAGE_MS * 1000)}**, and no good copy is left to restore from.`,
        'Replication copies a wrong value as reliably as a right one.',
      ]),
      told('fix', `Cells of ${CELL_SIZE}, checked at each boundary`, isolated, isClean(isolated) && wrongIn(isolated) === CELL_SIZE, [
        `The first service of each cell verifies the publisher’s checksum. n${CELL_SIZE + 1} refuses the bad copy and keeps its last good one, so the damage stays at **${wrongIn(isolated)} services**.`,
        'A boundary limits the damage, and repairs nothing. The cells behind it get no new prices until the first is fixed.',
      ]),
    ],
    detection: {
      alert: 'spreading-inconsistency',
      sentence: 'Wrong data spread: n1, then n2.',
      limits:
        'It builds on the `contradiction` alert, so it needs digests of the data: from etcd with `compareEveryMs`, or from a collector of your own. ' +
        'It clears when every copy is equally wrong. It does not detect a cascade of overload.',
    },
  };
}
