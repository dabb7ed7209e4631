/** Raft as one value: how it is simulated, explored, tested by mutants and compared. */
import { agreementCosts } from '../../../base/core/index.ts';
import { comparedTimes, minority, protocolOf } from '../../../simulator/index.ts';
import type { RaftClass, ReplicaClass } from './mutants/mutant.ts';
import { raftMutants } from './mutants/raft-mutants.ts';
import { raftSubject } from './raft.ts';
import { defaultRaftSettings } from './raft-settings.ts';
import { raftWorld } from './raft-world.ts';

export const raft = protocolOf<{ readonly raft: RaftClass; readonly replica: ReplicaClass }>({
  name: 'raft',
  validated: true,
  defaultSettings: defaultRaftSettings,
  mutants: raftMutants,
  late: [
    'lease-from-answer',
    'lease-survives-clock-jump',
    'snapshot-deletes-what-follows',
    'campaigns-with-unapplied-change',
    'older-than-asked',
    'no-pre-vote',
    'same-time-out-for-all',
    'compares-log-length-only',
    'lease-ignores-transfer',
  ],
  subject: raftSubject,
  explore: { about: 'without pre-vote and check-quorum', nodes: 3, world: (count, { raft }) => raftWorld(count, raft) },
  compared: [
    {
      name: 'Raft',
      survives: 'crashes of a minority',
      tolerated: minority,
      sizes: [3, 5, 7],
      settings: () => ({
        ...defaultRaftSettings,
        electionTimeoutMs: comparedTimes.timeoutMs,
        heartbeatMs: 200,
        giveUpMs: comparedTimes.giveUpMs,
      }),
      ...agreementCosts.raft,
      takeOver: true,
    },
  ],
});
