/** A zone that is cut off from the majority of its control plane, and goes on handing out an old endpoint. */
import { electionsOf } from '../../../verdicts/report/index.ts';
import { raft } from '../../raft/verify/index.ts';
import { answerOf, breaks, isClean, partition, runScript, type ScriptedRun } from '../scripted-run.ts';
import { illustration, type Study, type StudyRun, timeInWords } from '../study.ts';

const [OLD_POD, NEW_POD] = [1, 2];
const [MOVE, SCALE, LOOK_UP, MAJORITY_LOOK_UP] = [1, 2, 3, 4];

const zoneCutOff = (mutant?: string): ScriptedRun =>
  runScript(raft, {
    ...(mutant === undefined ? {} : { mutant }),
    seed: 35,
    nodes: 5,
    durationMs: 5600,
    settings: { electionTimeoutMs: 600, heartbeatMs: 200, attemptMs: 900, giveUpMs: 900, preVote: false, checkQuorum: false },
    faults: partition(
      [
        [2, 3],
        [1, 4, 5],
      ],
      1900,
      3700,
    ),
    operations: [
      { atMs: 1100, node: 'n2', f: 'write', value: OLD_POD },
      { atMs: 2950, node: 'n5', f: 'write', value: NEW_POD },
      { atMs: 3100, node: 'n3', f: 'write', value: NEW_POD + 1 },
      { atMs: 4300, node: 'n2', f: 'read' },
      { atMs: 4400, node: 'n5', f: 'read' },
    ],
  });

function outcomeOf(run: ScriptedRun): string {
  const { outcome, result } = answerOf(run, LOOK_UP);
  return outcome === 'ok' ? `Pod ${result}` : 'No answer';
}

const pictureOf = (run: ScriptedRun): StudyRun['picture'] => ({
  kind: 'cluster',
  ...run,
  fromMs: 1000,
  pauseMs: 4200,
  endMs: 5300,
  selected: 2,
  offending: LOOK_UP,
});

function failure(run: ScriptedRun): StudyRun {
  const [move, scale, lookUp] = [answerOf(run, MOVE), answerOf(run, SCALE), answerOf(run, LOOK_UP)];
  return {
    role: 'failure',
    design: 'Answer from the local copy',
    outcome: outcomeOf(run),
    shown: breaks(run, 'linearizability') && lookUp.result === String(OLD_POD) && scale.outcome !== 'ok',
    story: [
      `n${electionsOf(run.recording)[0]?.node} was the leader, and still believes that it is. The majority elects n${electionsOf(run.recording).at(-1)?.node} and moves the service to pod ${NEW_POD}. An autoscaler in the small zone tries to write too, and gets **${scale.result}**. ` +
        'A minority cannot write, so two autoscalers cannot both act.',
      `The harm is in the reads. **${timeInWords(lookUp.endUs - move.endUs)}** after the move, n2 still names pod ${lookUp.result}, which is gone. Nothing in the answer says that it is old.`,
    ],
    picture: pictureOf(run),
  };
}

function fix(run: ScriptedRun): StudyRun {
  const [lookUp, elsewhere] = [answerOf(run, LOOK_UP), answerOf(run, MAJORITY_LOOK_UP)];
  return {
    role: 'fix',
    design: 'Confirm each read with a majority',
    outcome: outcomeOf(run),
    shown: isClean(run) && lookUp.outcome !== 'ok' && elsewhere.result === String(NEW_POD),
    story: [
      `n2 cannot confirm its copy, and the proxy gives up after **${timeInWords(lookUp.endUs - lookUp.startUs)}**. The same question on the larger side gets pod ${elsewhere.result}.`,
      'The small zone cannot learn the new endpoint, but it now gets an error instead of an old answer. Make such a read part of its health check, and the load balancer sends its traffic to the other zones.',
      'That check has a price: when the control plane loses its majority, every zone fails it at once, although their pods still run. So the load balancer must fail open: if no zone is healthy, it sends traffic to all.',
    ],
    picture: pictureOf(run),
  };
}

export function splitControlPlane(): Study {
  const cached = zoneCutOff('follower-reads-alone');
  return {
    name: 'split-control-plane',
    title: 'The zone that routed to a dead pod',
    basis: illustration(
      'It follows no particular incident. Raft stands for etcd, and a follower that answers alone for a cache in front of it.',
    ),
    setup:
      `Five servers hold a cluster’s configuration. The key x names the pod that runs a service: pod ${OLD_POD}. The zone with n2 and n3 is cut off, ` +
      `and the others move the service to pod ${NEW_POD}. Proxies read from the nearest server’s copy.`,
    question: {
      text: 'A proxy in the small zone asks n2 for the service. What does it get?',
      choices: [`Pod ${OLD_POD}`, `Pod ${NEW_POD}`, 'No answer'],
      answer: outcomeOf(cached),
    },
    runs: [failure(cached), fix(zoneCutOff())],
  };
}
