/** A replica that is up and answers quickly, from a copy that gets older and older. */
import { failover } from '../protocols/failover.ts';
import { answerOf, cut, runScript, type ScriptedRun } from '../scripted-run.ts';
import { illustration, type Study, type StudyRun, timeInWords } from '../study.ts';

const MAX_LAG_MS = 1000;
const [WRITE, REPLICA_READ, PRIMARY_READ] = [0, 1, 2];

const slowReplica = (maxLagMs: number): ScriptedRun =>
  runScript(failover, {
    nodes: 3,
    durationMs: 15_000,
    settings: { copies: 1, timeoutMs: 0, maxLagMs },
    faults: [cut(1, 3, 600, 14_400)],
    operations: [
      { atMs: 1000, node: 'n1', f: 'add', key: 'order' },
      { atMs: 3000, node: 'n3', f: 'read' },
      { atMs: 3100, node: 'n1', f: 'read' },
    ],
  });

const outcomes: { readonly [result: string]: string } = { nothing: 'No such order', order: 'The order', 'too stale': 'An error' };

function told(role: StudyRun['role'], design: string, run: ScriptedRun, expected: string, story: readonly string[]): StudyRun {
  const { result } = answerOf(run, REPLICA_READ);
  const shown = result === expected && answerOf(run, PRIMARY_READ).result === 'order';
  return {
    role,
    design,
    outcome: outcomes[result] ?? result,
    shown,
    story,
    picture: { kind: 'cluster', ...run, fromMs: 0, pauseMs: 2900, endMs: 3600, selected: 3 },
  };
}

export function informationLag(): Study {
  const [unbounded, bounded] = [slowReplica(0), slowReplica(MAX_LAG_MS)];
  const sinceWrite = timeInWords(answerOf(unbounded, REPLICA_READ).endUs - answerOf(unbounded, WRITE).endUs);
  const retried = timeInWords(answerOf(bounded, PRIMARY_READ).endUs - answerOf(bounded, REPLICA_READ).startUs);
  const failure = told('failure', 'Read from any replica', unbounded, 'nothing', [
    `**${sinceWrite}** after the order was confirmed, n3 says that there is none. It is up, it answers at once, and its answer was true when it last heard from n1.`,
  ]);
  return {
    name: 'information-lag',
    title: 'Information lag',
    basis: illustration('A small model of a primary with asynchronous replicas.'),
    setup: 'The primary n1 takes the writes, and replicas serve reads. The stream of changes to n3 stalls, without any error.',
    question: {
      text: 'A customer places an order, and then looks it up at n3. What does n3 return?',
      choices: Object.values(outcomes),
      answer: failure.outcome,
    },
    runs: [
      failure,
      told('fix', `Refuse reads beyond ${MAX_LAG_MS / 1000} s of lag`, bounded, 'too stale', [
        `Each heartbeat carries the primary’s time. n3 sees that its copy is too old and says so. The client asks n1, and has its order after **${retried}** in all.`,
        'This bounds the lag, if the clocks agree. To see your own write every time, read from the primary, or wait until the replica has reached that write.',
      ]),
    ],
    detection: {
      alert: 'stale-information',
      sentence: 'What n3 shows is more than 10 s old.',
      limits: 'It fires beyond 10 s of lag, so the first stale reads come before it. A rule on `staleness_seconds` can set a lower limit.',
    },
  };
}
