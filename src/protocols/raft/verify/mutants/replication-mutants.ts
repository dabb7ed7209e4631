/** Mutants of log replication and commitment (Raft 5.3, 5.4). */
import { type Entry, entryKinds, messageTypes, quorumIndex, Raft, RaftLog, type RaftMessage, type VoteResult } from '../../index.ts';
import { harmlessMutant, hearing, type Mutant, mistaking, raftMutant, saying } from './mutant.ts';

class LogThatIsCut extends RaftLog {
  override findConflict(first: number, entries: readonly Entry[]): number {
    return first > this.committed ? first : super.findConflict(first, entries);
  }
}

class LogWithoutEmptyEntries extends RaftLog {
  override push(entry: Entry): void {
    if (entry.kind !== entryKinds.normal || entry.session !== 0 || entry.op !== null) super.push(entry);
  }
}

/** An answer that shows only that the follower is there. */
const asOldRefusal = (m: RaftMessage): RaftMessage => ({ ...m, type: messageTypes.appResp, reject: true, index: 0, hint: 0 });

export const replicationMutants: readonly Mutant[] = [
  raftMutant(
    'commit-older-term',
    'commits entries of earlier terms by counting their copies (Raft figure 8)',
    'commit-own-term, committed-is-final',
    class extends Raft {
      protected override mayCommit(): boolean {
        return true;
      }
    },
  ),
  raftMutant(
    'commit-quorum-off-by-one',
    'commits an entry that only half of the voters hold',
    'committed-by-quorum, leader-completeness',
    class extends Raft {
      protected override quorumHolds(): number {
        const held = this.configuration.voters.map((id) => this.progress(id)?.match ?? 0).sort((a, b) => a - b);
        return held.length === 1 ? (held[0] as number) : (held[held.length - Math.floor(held.length / 2)] as number);
      }
    },
  ),
  raftMutant(
    'no-truncation',
    'keeps conflicting entries and appends only what goes beyond its log',
    'acknowledged-matches, log-matching',
    class extends Raft {
      protected override truncates(): boolean {
        return false;
      }
    },
  ),
  raftMutant(
    'truncates-on-every-append',
    'cuts its log after the entries of each append, although they do not conflict',
    'acknowledged-matches, leader-completeness, commit-bounds',
    class extends Raft {
      override log = new LogThatIsCut();
    },
  ),
  raftMutant(
    'append-without-check',
    'appends entries without checking the entry before them',
    'log-matching',
    class extends Raft {
      protected override appendFits(index: number): boolean {
        return index <= this.log.last;
      }
    },
  ),
  harmlessMutant(
    'acknowledges-its-whole-log',
    'acknowledges up to the end of its log, not up to what the leader sent',
    'an append that fits begins where the two logs part, for leaders never probe below that: what follows in the log of a follower is replaced by the first one, before it can be acknowledged',
    saying(({ term, log }, m) =>
      m.type === messageTypes.appResp && !m.reject && m.index !== 0 && m.term === term ? { ...m, index: log.last } : m,
    ),
  ),
  raftMutant(
    'follower-commits-beyond-match',
    'applies the commit index of the leader to entries that may differ from those of the leader',
    'commit-as-told, committed-is-final',
    class extends Raft {
      protected override commitIndexIn(append: RaftMessage): number {
        return Math.min(append.commit, this.log.last);
      }
    },
  ),
  raftMutant(
    'heartbeat-commits-beyond-match',
    'sends its full commit index in heartbeats, also to followers whose log may differ',
    'state-machine-safety',
    hearing(
      ({ log }, m) => (m.type === messageTypes.heartbeat && m.commit > log.last ? { ...m, commit: log.last } : m),
      saying(({ log }, m) => (m.type === messageTypes.heartbeat ? { ...m, commit: log.committed } : m)),
    ),
  ),
  raftMutant(
    'leader-drops-tail',
    'deletes uncommitted entries when it becomes leader',
    'leader-completeness',
    class extends Raft {
      protected override electionResult(): VoteResult {
        const result = super.electionResult();
        const { last, committed } = this.log;
        if (result === 'won' && this.role === 'candidate' && last > committed) this.log.replaceFrom(committed + 1, [], 0);
        return result;
      }
    },
  ),
  raftMutant(
    'never-commits',
    'never commits an entry',
    'liveness',
    class extends Raft {
      protected override mayCommit(): boolean {
        return false;
      }
    },
  ),
  raftMutant(
    'followers-never-told',
    'never tells followers what is committed',
    'convergence',
    saying((_node, m) => (m.type === messageTypes.app || m.type === messageTypes.heartbeat ? { ...m, commit: 0 } : m)),
  ),
  raftMutant(
    'gives-up-after-refusal',
    'does not send earlier entries to a follower that refused an append',
    'liveness, convergence',
    hearing((_node, m) => (m.type === messageTypes.appResp && m.reject ? asOldRefusal(m) : m)),
  ),
  raftMutant(
    'stuck-probe',
    'never probes again a follower whose probe or answer was lost',
    'convergence',
    mistaking(({ group }, input) => {
      if (input.kind !== 'message' || input.message.type !== messageTypes.heartbeatResp) return input;
      return group.member(input.from)?.flowPaused ? { ...input, message: asOldRefusal(input.message) } : input;
    }),
  ),
  raftMutant(
    'no-empty-entry',
    'appends no entry of its own when it becomes leader',
    'leader-begins-with-entry',
    class extends Raft {
      override log = new LogWithoutEmptyEntries();
    },
  ),
  raftMutant(
    'learners-count',
    'counts copies on learners towards the majority of voters',
    'committed-by-quorum, leader-completeness',
    class extends Raft {
      protected override quorumHolds(): number {
        const { voters } = this.configuration;
        const best = this.members.map(({ match }) => match).sort((a, b) => b - a);
        return quorumIndex(best.slice(0, voters.length), voters.length);
      }
    },
  ),
];
