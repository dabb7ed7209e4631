/** Raft on a network that has become slower than its election timeout. */
import type { ProtocolDefinition } from '../../../simulator/index.ts';
import { electionsOf, serversOf, stateAt } from '../../../verdicts/report/index.ts';
import { raft } from '../../raft/verify/index.ts';
import { answersOf, isClean, runScript, type ScriptedRun } from '../scripted-run.ts';
import { illustration, type Study, type StudyRun, timeInWords } from '../study.ts';

const [TIGHT_MS, PATIENT_MS] = [300, 2000];
const DELAY_MS = 400;
export const SLOW_LINK_US = [DELAY_MS * 1000, DELAY_MS * 1000] as const;
const WRITES_MS = [4500, 4600, 4700];
const PATIENCE_MS = 3800;

/** It has a name of its own, because the playground knows a protocol's links by that name. */
export const slowRaft: ProtocolDefinition = { ...raft, name: 'raft-slow-links' };

export const slowRaftSettings = { heartbeatMs: 200, attemptMs: PATIENCE_MS, giveUpMs: PATIENCE_MS, backoffMs: 500, preVote: false };

const congested = (electionTimeoutMs: number): ScriptedRun =>
  runScript(slowRaft, {
    seed: 3,
    nodes: 3,
    durationMs: 9000,
    linkUs: SLOW_LINK_US,
    settings: { ...slowRaftSettings, electionTimeoutMs },
    operations: WRITES_MS.map((atMs, i) => ({ atMs, node: `n${i + 1}`, f: 'write', value: i + 1 })),
  });

const newestTerm = ({ recording }: ScriptedRun): number =>
  Math.max(...serversOf(recording).map((node) => stateAt(recording, node, recording.endUs)?.epoch ?? 0));
const succeeded = (run: ScriptedRun): number => answersOf(run).filter(({ outcome }) => outcome === 'ok').length;

const told = (role: StudyRun['role'], timeoutMs: number, run: ScriptedRun, story: readonly string[]): StudyRun => ({
  role,
  design: `An election timeout of ${timeInWords(timeoutMs * 1000)}`,
  outcome: `${succeeded(run)} of ${WRITES_MS.length} writes`,
  shown: isClean(run) && succeeded(run) === (role === 'fix' ? WRITES_MS.length : 0),
  story,
  picture: { kind: 'cluster', ...run, fromMs: 0, pauseMs: 900, endMs: 8700, selected: 1 },
});

export function consensusTimeouts(): Study {
  const [tight, patient] = [congested(TIGHT_MS), congested(PATIENT_MS)];
  const winners = electionsOf(tight.recording).length;
  const slowest = Math.max(...answersOf(patient).map(({ startUs, endUs }) => endUs - startUs));
  const failure = told('failure', TIGHT_MS, tight, [
    `A candidate gives up before its votes can return, and starts the next term. The cluster goes through **${newestTerm(tight)} terms** and elects **${winners} leaders**.`,
    'No server is down, no message is lost, and no data is wrong. Raft is always safe, but it makes progress only while messages beat its timeouts.',
  ]);
  return {
    name: 'consensus-timeouts',
    title: 'Consensus timeouts',
    basis: illustration('Raft on three servers, without pre-vote.'),
    setup: `Three Raft servers have an election timeout of ${TIGHT_MS} ms. They restart on a congested network, where every message takes ${DELAY_MS} ms. All of them still arrive.`,
    question: {
      text: `A client at each server tries a write, and waits up to ${PATIENCE_MS / 1000} s. How many succeed?`,
      choices: [0, 1, WRITES_MS.length].map((count) => `${count} of ${WRITES_MS.length} writes`),
      answer: failure.outcome,
    },
    runs: [
      failure,
      told('fix', PATIENT_MS, patient, [
        `The votes arrive in time, and the cluster needs **${newestTerm(patient)} term** in all. Writes are slow, up to ${timeInWords(slowest)}, but they succeed.`,
        `The price: when a leader really dies, the others wait at least ${PATIENT_MS / 1000} s before they act. Set the timeout well above your worst round trip, not your usual one.`,
      ]),
    ],
    detection: {
      alert: 'agreement-fails',
      sentence: 'Nobody leads: every server is a standby.',
      limits:
        'It fires after 5 s without a leader, or after three changes of leader in five minutes. It does not say why: compare round trips with the timeout.',
    },
  };
}
