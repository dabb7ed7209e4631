/** One user name, given out on both coasts during a failover. */
import { electionsOf } from '../../../verdicts/report/index.ts';
import { failover } from '../protocols/failover.ts';
import { answerOf, breaks, isClean, partition, runScript, type ScriptedRun } from '../scripted-run.ts';
import { illustration, type Study, type StudyRun, timeInWords } from '../study.ts';

const CUT_MS = 600;
const MAJORITY = 3;

const signUps = (copies: number): ScriptedRun =>
  runScript(failover, {
    nodes: 5,
    durationMs: 5000,
    settings: { votes: MAJORITY, copies },
    faults: partition(
      [
        [1, 2],
        [3, 4, 5],
      ],
      CUT_MS,
      3400,
    ),
    operations: [
      { atMs: 2500, node: 'n1', f: 'add', key: 'ada (east)' },
      { atMs: 2600, node: 'n3', f: 'add', key: 'ada (west)' },
    ],
  });

function outcomeOf(run: ScriptedRun): string {
  const [east, west] = [answerOf(run, 0).result === 'done', answerOf(run, 1).result === 'done'];
  if (east === west) return east ? 'Both get it' : 'Neither gets it';
  return east ? 'Only the east' : 'Only the west';
}

function failure(run: ScriptedRun): StudyRun {
  const promoted = electionsOf(run.recording).at(-1);
  const lost = run.recording.nodes[0]?.states.find(({ entries = [] }) => entries.some(({ epoch = 0 }) => epoch > 1));
  const east = answerOf(run, 0);
  return {
    role: 'failure',
    design: 'The primary answers at once',
    outcome: outcomeOf(run),
    shown: breaks(run, 'unique-name') && lost !== undefined,
    story: [
      `The west promotes n${promoted?.node} by a majority, ${timeInWords((promoted?.atUs ?? 0) - CUT_MS * 1000)} after the cut. Nobody can tell n1. ` +
        `It checks its own copy, finds the name free, and says yes in **${timeInWords(east.endUs - east.startUs)}**. So does the new primary.`,
      `When the link returns, n1 is overwritten. The eastern account vanishes **${timeInWords((lost?.atUs ?? 0) - east.endUs)}** after it was confirmed.`,
    ],
    picture: { kind: 'cluster', ...run, fromMs: 0, pauseMs: 2400, endMs: 4900, selected: 1, showsValues: true },
  };
}

function fix(run: ScriptedRun): StudyRun {
  const [east, west] = [answerOf(run, 0), answerOf(run, 1)];
  return {
    role: 'fix',
    design: `The primary waits for ${MAJORITY} of 5 copies`,
    outcome: outcomeOf(run),
    shown: isClean(run) && west.result === 'done' && east.result !== 'done',
    story: [
      `n1 still believes that it is the primary, but it cannot reach ${MAJORITY} copies. Its customer gets **${east.result}**, and can try again later.`,
      `The west confirms the name in **${timeInWords(west.endUs - west.startUs)}**. That round trip is the price, on every write. A majority for the election alone is not enough.`,
      "To see a real PostgreSQL and a real Redis lose a write like this, see `lost-payment` and `lost-lock` in the package's `examples/replicas`.",
    ],
    picture: { kind: 'cluster', ...run, fromMs: 0, pauseMs: 2400, endMs: 4900, selected: 1, showsValues: true },
  };
}

export function twoPrimaries(): Study {
  const asynchronous = signUps(1);
  return {
    name: 'two-primaries',
    title: 'One user name on both coasts',
    basis: illustration('It follows no particular incident. The database is a small model of a primary with automatic failover.'),
    setup:
      'The primary n1 and the standby n2 are on the east coast, and three standbys on the west coast. Replication is asynchronous, ' +
      'and a promotion needs a majority. The link between the coasts fails.',
    question: {
      text: 'A customer on each coast signs up as “ada”. Who gets the name?',
      choices: ['Only the east', 'Only the west', 'Both get it'],
      answer: outcomeOf(asynchronous),
    },
    runs: [failure(asynchronous), fix(signUps(MAJORITY))],
  };
}
