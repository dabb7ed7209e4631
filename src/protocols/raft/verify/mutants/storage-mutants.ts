/** Mutants of storage, recovery and compaction (Raft figure 2, 7; thesis 3.8, 5, 10.2.1). */
import { type Configuration, Group, messageTypes, Raft, type RaftMessage, type RaftRecord, type Snapshot } from '../../index.ts';
import { harmlessMutant, hearing, type Mutant, raftMutant, recovering, withSettings } from './mutant.ts';

class GroupThatKnowsTheNewest extends Group {
  override configurationAt(): Configuration {
    return this.configuration;
  }
}

/** The records without their last entry, unless it is committed. */
function withoutTail(records: readonly RaftRecord[]): readonly RaftRecord[] {
  const at = records.findLastIndex(({ entries }) => entries.length > 0);
  const newest = records[at];
  if (newest === undefined) return records;
  const last = newest.first + newest.entries.length - 1;
  return records.some(({ commit }) => commit >= last) ? records : records.with(at, { ...newest, entries: newest.entries.slice(0, -1) });
}

export const storageMutants: readonly Mutant[] = [
  raftMutant(
    'ack-before-persist',
    'acknowledges entries before they are durable',
    'durable-before-acknowledged, leader-completeness',
    class extends Raft {
      protected override mustWaitForStorage(m: RaftMessage): boolean {
        return m.type !== messageTypes.appResp;
      }
    },
  ),
  raftMutant(
    'commit-from-unsynced-leader',
    'counts its own copy of an entry before that copy is durable',
    'committed-by-quorum, leader-completeness',
    class extends Raft {
      protected override ownMustBeDurable(own: 'vote' | 'entries'): boolean {
        return own !== 'entries';
      }
    },
  ),
  raftMutant(
    'log-tail-lost-on-restart',
    'restarts without the last entry that its disk kept',
    'restarts-as-written, leader-completeness',
    recovering(withoutTail),
  ),
  raftMutant(
    'snapshot-overwrites-newer-log',
    'installs every snapshot that arrives, even one older than its log',
    'state-machine-safety, leader-completeness',
    class extends Raft {
      protected override newsOf(): 'state' {
        return 'state';
      }
    },
  ),
  raftMutant(
    'snapshot-deletes-what-follows',
    'deletes the entries after a snapshot although its log matches it',
    'commit-bounds, leader-completeness',
    class extends Raft {
      protected override newsOf(snapshot: Snapshot): 'none' | 'state' {
        return super.newsOf(snapshot) === 'none' ? 'none' : 'state';
      }
    },
  ),
  raftMutant(
    'snapshot-believes-own-log',
    'assumes that its log matches a snapshot, without comparing terms',
    'state-machine-safety, log-matching',
    class extends Raft {
      protected override newsOf(snapshot: Snapshot): 'none' | 'commit' | 'state' {
        const news = super.newsOf(snapshot);
        return news === 'state' && snapshot.index <= this.log.last ? 'commit' : news;
      }
    },
  ),
  raftMutant(
    'snapshot-keeps-configuration',
    'installs a snapshot without the configuration in it',
    'configuration-agreed',
    hearing(({ configuration }, m) => (m.snapshot === null ? m : { ...m, snapshot: { ...m.snapshot, configuration } })),
  ),
  harmlessMutant(
    'snapshot-with-newest-configuration',
    'puts the newest configuration into a snapshot, whatever its index',
    'the replica takes a snapshot of all that it has applied, and there the newest configuration is the one in force',
    class extends Raft {
      override readonly group = new GroupThatKnowsTheNewest(this.id, this.config);
    },
  ),
  raftMutant(
    'recovers-without-snapshot',
    'restarts with the log behind its snapshot, and without the state in it',
    'equal-states',
    recovering((records) =>
      records.map((record) =>
        record.snapshot === null ? record : { ...record, snapshot: { ...record.snapshot, data: { machine: [], sessions: [] } } },
      ),
    ),
  ),
  raftMutant(
    'snapshot-never-sent',
    'sends no snapshot to followers that need one',
    'liveness, convergence',
    class extends Raft {
      protected override snapshotToSend(): null {
        return null;
      }
    },
  ),
  harmlessMutant(
    'waits-for-own-disk',
    'commits nothing that is not on its own disk, although a majority of others holds it',
    'commits a little later',
    class extends Raft {
      protected override mayCommit(index: number): boolean {
        return index <= (this.group.member(this.id)?.match ?? index) && super.mayCommit(index);
      }
    },
  ),
  raftMutant(
    'a-write-each',
    'writes each proposal by itself, without waiting for the write under way (no group commit)',
    'write-window',
    withSettings(() => ({ maxInflightPersists: 1_000_000 })),
  ),
];
