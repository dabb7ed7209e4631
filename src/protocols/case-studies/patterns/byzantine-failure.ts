/** A Raft leader that tells one follower another value than the rest. It stands apart from its fix, so that a page can load PBFT later. */
import type { NodeId } from '../../../base/core/index.ts';
import type { LyingSpeech, ProtocolDefinition, Settings } from '../../../simulator/index.ts';
import { electionsOf } from '../../../verdicts/report/index.ts';
import type { RaftMessage } from '../../raft/index.ts';
import { raft } from '../../raft/verify/index.ts';
import { finalValue, runScript, type ScriptedRun } from '../scripted-run.ts';
import { illustration, type Study, type StudyRun } from '../study.ts';

const NODES: readonly NodeId[] = [1, 2, 3, 4];
export const [TRUE_VALUE, FALSE_VALUE] = [1, 9];
export const [LIAR, VICTIM] = [1, 4];
const WRITE_MS = 2000;
/** With this seed, n1 wins Raft's first election. */
const SEED = 4;

const withFalseValues = (message: RaftMessage): RaftMessage => ({
  ...message,
  entries: message.entries.map((entry) => ({ ...entry, op: { ...(entry.op as object), value: FALSE_VALUE } })),
});
const speech: LyingSpeech = {
  proved: () => null,
  withProof: (message) => message,
  lie: (_random, message) => withFalseValues(message as RaftMessage),
};

/** Raft, in which a rewritten message changes the values of its writes and nothing else. */
export const lyingRaft: ProtocolDefinition = {
  ...raft,
  name: 'raft-false-values',
  subject: (mutant) => ({ ...raft.subject(mutant), speech }),
};

/** Runs a write, and then the same again with a lie in the first message to the victim that matches `carriesWrite`. */
export function withOneLie(protocol: ProtocolDefinition, carriesWrite: RegExp, settings: Settings): ScriptedRun {
  const operations = [{ atMs: WRITE_MS, node: `n${LIAR}`, f: 'write', value: TRUE_VALUE }];
  const script = { seed: SEED, nodes: NODES.length, durationMs: 5000, settings, operations };
  const { messages } = runScript(protocol, script).recording;
  const proposal = messages.find(({ from, to, text }) => from === LIAR && to === VICTIM && carriesWrite.test(text));
  const lie = { from: `n${LIAR}`, to: `n${VICTIM}`, number: proposal?.number ?? 0, action: 'rewrite', variant: 0 } as const;
  return runScript(protocol, { ...script, messageFaults: [lie] });
}

export const honestValues = (run: ScriptedRun): readonly string[] => [
  ...new Set(NODES.filter((id) => id !== LIAR).map((id) => finalValue(run, id))),
];
export const outcomeOf = (run: ScriptedRun): string => (honestValues(run).length === 1 ? 'They agree' : 'They differ');

const failure = (run: ScriptedRun): StudyRun => ({
  role: 'failure',
  design: 'Raft, which trusts its leader',
  outcome: outcomeOf(run),
  shown: electionsOf(run.recording)[0]?.node === LIAR && honestValues(run).length > 1,
  story: [
    `Raft compares the position and term of an entry, never its content. n${VICTIM} ends with **${finalValue(run, VICTIM)}** and n2 with **${finalValue(run, 2)}**, at the same position. Both count it as committed.`,
    'Raft promises nothing here: it survives servers that stop, not servers that say wrong things. Bad memory or a bug is enough; it takes no attacker.',
  ],
  picture: { kind: 'cluster', ...run, fromMs: 1600, pauseMs: 2000, endMs: 3200, selected: VICTIM },
});

export function byzantineFailure(): Study {
  const trusting = withOneLie(lyingRaft, /^app .*write/, {
    electionTimeoutMs: 600,
    heartbeatMs: 200,
    attemptMs: 900,
    giveUpMs: 900,
    preVote: false,
    checkQuorum: false,
  });
  return {
    name: 'byzantine',
    title: 'Byzantine behaviour',
    basis: illustration('Raft and PBFT on four servers. The simulator rewrites one message of the leader.'),
    setup: `A client writes x = ${TRUE_VALUE} to four Raft servers. The leader n${LIAR} is faulty: its message to n${VICTIM} says x = ${FALSE_VALUE}, and is well formed. The others get the true value.`,
    question: {
      text: 'All servers stay up and connected. Do the followers end up with the same x?',
      choices: ['They agree', 'They differ'],
      answer: outcomeOf(trusting),
    },
    runs: [failure(trusting)],
    detection: {
      alert: 'contradiction',
      sentence: 'n4 has other data than the majority at the same revision.',
      limits:
        'It cannot tell who lied. It names the server whose data differ, here the victim. It needs digests of the data, from etcd with `compareEveryMs` or from a collector of your own. ' +
        'A server that also lies to the watcher goes unnoticed.',
    },
  };
}
