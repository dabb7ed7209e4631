/** Mutants of linearizable reads (Raft 8; thesis 6.4). */
import type { NodeId, Reply } from '../../../../base/core/index.ts';
import { type PendingRead, ReadQueue } from '../../../../base/ordering/index.ts';
import { messageTypes, Raft, type RaftEffects } from '../../index.ts';
import { harmlessMutant, type Mutant, mistaking, type RaftInput, Relay, raftMutant, through, withSettings } from './mutant.ts';

class ReadsThatStay extends ReadQueue {
  override clear(): readonly PendingRead[] {
    return [];
  }
}

export const readMutants: readonly Mutant[] = [
  raftMutant(
    'stale-read-index',
    'answers reads without asking a quorum whether it still leads',
    'read-confirmed, linearizability',
    class extends Raft {
      protected override readNeedsQuorum(): boolean {
        return false;
      }
    },
  ),
  raftMutant(
    'read-before-own-term-commit',
    'answers reads at its commit index before it has committed an entry of its own term',
    'read-after-own-commit, linearizability',
    class extends Raft {
      protected override mayServeReads(): boolean {
        return true;
      }
    },
  ),
  raftMutant(
    'read-confirmed-by-one',
    'counts one answer to a heartbeat as the confirmation of a quorum',
    'read-confirmed, linearizability',
    class extends Raft {
      protected override confirmedRound(): number {
        return Math.max(...this.members.map(({ id, readAck }) => (id === this.id ? 0 : readAck)));
      }
    },
  ),
  raftMutant(
    'any-answer-confirms-reads',
    'confirms a read by answers to heartbeats that were sent before it',
    'read-confirmed, linearizability',
    class extends Raft {
      override step(input: RaftInput, out: RaftEffects): void {
        if (input.kind !== 'message' || input.message.type !== messageTypes.heartbeatResp) super.step(input, out);
        else super.step({ ...input, message: { ...input.message, context: this.reads.round } }, out);
      }
    },
  ),
  raftMutant(
    'keeps-reads-after-losing-leadership',
    'answers reads from an earlier leadership when it is elected again',
    'read-after-own-commit, linearizability',
    class extends Raft {
      protected override readonly reads = new ReadsThatStay();
    },
  ),
  raftMutant(
    'follower-reads-alone',
    'answers linearizable reads as a follower from its own state',
    'read-index, linearizability',
    mistaking((node, input) => {
      if (input.kind !== 'request' || input.request.mode !== 'linearizable' || node.role === 'leader' || node.leader === 0) return input;
      return { ...input, request: { ...input.request, mode: 'stale' } };
    }),
  ),
  raftMutant(
    'reads-never-answered',
    'never answers a read that needs the confirmation of a quorum',
    'liveness',
    class extends Raft {
      protected override confirmedRound(): number {
        return 0;
      }
    },
  ),
  harmlessMutant(
    'a-round-each-read',
    'sends a round of heartbeats for each read',
    'more messages, the same answers',
    withSettings(() => ({ batchReads: false })),
  ),
  harmlessMutant(
    'hides-the-leader',
    'refuses requests without naming the leader that it knows',
    'clients find the leader by trying',
    through(
      () =>
        new (class extends Relay {
          override reply(to: NodeId, { leader: _, ...reply }: Reply): void {
            super.reply(to, reply);
          }
        })(),
    ),
  ),
];
