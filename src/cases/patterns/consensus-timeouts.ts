/** Raft on a network that has become slower than its election time-out. */
import { raft } from '../../protocols/raft/verify/index.ts';
import { electionsOf, type Recording, serversOf, stateAt } from '../../report/index.ts';
import { answersOf, isClean, runScript, type ScriptedRun } from '../scripted-run.ts';
import { illustration, type Study, type StudyRun, timeInWords } from '../study.ts';

const [TIGHT_MS, PATIENT_MS] = [300, 2000];
const DELAY_MS = 400;
const SLOW_FROM_MS = 5000;
const WRITES_MS = [7000, 9500, 12_000];
const PATIENCE_MS = 2000;
const LINKS = ['n1->n2', 'n2->n1', 'n1->n3', 'n3->n1', 'n2->n3', 'n3->n2'];

const congested = (electionTimeoutMs: number): ScriptedRun =>
  runScript(raft.subject(), {
    seed: 3,
    nodes: 3,
    durationMs: 15_000,
    settings: {
      electionTimeoutMs,
      heartbeatMs: electionTimeoutMs / 4,
      attemptMs: PATIENCE_MS,
      giveUpMs: PATIENCE_MS,
      backoffMs: 500,
      preVote: false,
    },
    faults: [{ fault: 'delay', minMs: DELAY_MS, maxMs: DELAY_MS, links: LINKS, atMs: SLOW_FROM_MS }],
    // The first write opens the client's session while the network is still fast.
    operations: [3500, ...WRITES_MS].map((atMs, i) => ({ atMs, node: 'n1', f: 'write', value: i + 1 })),
  });

const newestTerm = (recording: Recording, atUs: number): number =>
  Math.max(...serversOf(recording).map((node) => stateAt(recording, node, atUs)?.epoch ?? 0));
const termsWhileSlow = ({ recording }: ScriptedRun): number =>
  newestTerm(recording, recording.endUs) - newestTerm(recording, SLOW_FROM_MS * 1000);
const succeeded = (run: ScriptedRun): number =>
  answersOf(run)
    .slice(1)
    .filter(({ outcome }) => outcome === 'ok').length;

const told = (role: StudyRun['role'], timeoutMs: number, run: ScriptedRun, story: readonly string[]): StudyRun => ({
  role,
  design: `An election time-out of ${timeInWords(timeoutMs * 1000)}`,
  outcome: `${succeeded(run)} of ${WRITES_MS.length} writes`,
  shown: isClean(run) && succeeded(run) === (role === 'fix' ? WRITES_MS.length : 0),
  story,
  picture: { kind: 'cluster', ...run, atUs: 11_000_000, selected: 1 },
});

export function consensusTimeouts(): Study {
  const [tight, patient] = [congested(TIGHT_MS), congested(PATIENT_MS)];
  const winners = electionsOf(tight.recording).filter(({ atUs }) => atUs > SLOW_FROM_MS * 1000).length;
  const slowest = Math.max(...answersOf(patient).map(({ startUs, endUs }) => endUs - startUs));
  const failure = told('failure', TIGHT_MS, tight, [
    `A candidate gives up before its votes can return, and starts the next term. The cluster goes through **${termsWhileSlow(tight)} terms** and elects **${winners} leaders**.`,
    'No server is down, no message is lost, and no data is wrong. Raft is always safe, but it makes progress only while messages beat its time-outs.',
  ]);
  return {
    name: 'consensus-timeouts',
    title: 'Consensus time-outs',
    basis: illustration('Raft on three servers, without pre-vote.'),
    setup: `Three Raft servers have an election time-out of ${TIGHT_MS} ms. Then the network between them becomes congested: every message takes ${DELAY_MS} ms. All of them still arrive.`,
    question: {
      text: `Clients try ${WRITES_MS.length} writes, and wait ${PATIENCE_MS / 1000} s for each. How many succeed?`,
      choices: [0, 1, WRITES_MS.length].map((count) => `${count} of ${WRITES_MS.length} writes`),
      answer: failure.outcome,
    },
    runs: [
      failure,
      told('fix', PATIENT_MS, patient, [
        `The leader stays, with **${termsWhileSlow(patient)} new terms**. Writes are slow, up to ${timeInWords(slowest)}, but they succeed.`,
        `The price: when a leader really dies, the others wait at least ${PATIENT_MS / 1000} s before they act. Set the time-out well above your worst round trip, not your usual one.`,
      ]),
    ],
    detection: {
      alert: 'agreement-fails',
      sentence: 'Nobody leads: every server is a standby.',
      limits:
        'It fires after 5 s without a leader, or after three changes of leader in five minutes. It does not say why: compare round trips with the time-out.',
    },
    atWork: {
      text: 'Run your cluster on a slow network before production does.',
      command: 'npx lightcone simulate raft --scenario examples/scenarios/slow-network.yaml',
    },
  };
}
