/** A primary that was replaced, and goes on taking writes. */
import { electionsOf } from '../../../verdicts/report/index.ts';
import { type FailoverSettings, failover } from '../protocols/failover.ts';
import { answerOf, breaks, finalValue, isClean, partition, runScript, type ScriptedRun } from '../scripted-run.ts';
import { illustration, type Study, type StudyRun, timeInWords } from '../study.ts';

const HEAL_MS = 5200;

const primaryCutOff = (settings: Partial<FailoverSettings>): ScriptedRun =>
  runScript(failover, {
    nodes: 3,
    durationMs: 7000,
    settings: { votes: 2, timeoutMs: 1000, ...settings },
    faults: partition([[1], [2, 3]], 1200, HEAL_MS - 1200),
    operations: [
      { atMs: 3200, node: 'n1', f: 'add', key: 'A' },
      { atMs: 3400, node: 'n2', f: 'add', key: 'B' },
    ],
  });

function outcomeOf(run: ScriptedRun): string {
  const kept = finalValue(run, 1);
  return kept.includes(',') ? 'Both orders' : `Only ${kept}`;
}

function failure(run: ScriptedRun): StudyRun {
  const promotedUs = electionsOf(run.recording).at(-1)?.atUs ?? 0;
  return {
    role: 'failure',
    design: 'Promote, and tell the old primary later',
    outcome: breaks(run, 'lost-write') ? 'A is lost' : outcomeOf(run),
    shown: breaks(run, 'lost-write'),
    story: [
      `For **${timeInWords(HEAL_MS * 1000 - promotedUs)}** there are two primaries, and each confirms an order. From inside, n1 cannot tell a cut link from two dead standbys.`,
      `When the link returns, n1 becomes a standby and copies the new primary. It then holds **${finalValue(run, 1)}**, and order A is nowhere.`,
    ],
    picture: { kind: 'cluster', ...run, fromMs: 600, pauseMs: 3600, endMs: 6900, selected: 1 },
  };
}

const fix = (run: ScriptedRun): StudyRun => ({
  role: 'fix',
  design: 'Write to a majority, and resign without one',
  outcome: breaks(run, 'lost-write') ? 'A is lost' : 'Nothing is lost',
  shown: isClean(run) && answerOf(run, 0).outcome !== 'ok' && answerOf(run, 1).result === 'done',
  story: [
    `n1 resigns before the others promote anybody, and order A gets **${answerOf(run, 0).result}**. Its customer knows to try again. Order B is confirmed by 2 of 3 servers.`,
    'The majority for writes is what makes it safe. Resigning depends on a timer, and only shortens the time in which clients talk to the wrong server.',
  ],
  picture: { kind: 'cluster', ...run, fromMs: 600, pauseMs: 3600, endMs: 6900, selected: 1 },
});

export function splitBrain(): Study {
  const unfenced = primaryCutOff({ copies: 1 });
  return {
    name: 'split-brain',
    title: 'Split brain',
    basis: illustration('A small model of a primary with automatic failover.'),
    setup:
      'The primary n1 is cut off from its two standbys, but not from its clients. The standbys promote n2. Order A goes to n1, and order B to n2.',
    question: {
      text: 'The link returns. Which orders are left?',
      choices: ['Only A', 'Only B', 'Both orders'],
      answer: outcomeOf(unfenced),
    },
    runs: [failure(unfenced), fix(primaryCutOff({ copies: 2, resigns: true }))],
    detection: {
      alert: 'split-brain',
      sentence: 'Split brain: n1 (epoch 1) and n2 (epoch 2) take writes as primary of one cluster.',
      limits:
        'It fires when two polls in a row find two primaries. The watcher must reach both sides; otherwise it reports a silent server.',
    },
  };
}
