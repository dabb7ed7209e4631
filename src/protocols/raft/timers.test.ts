import { expect, test } from 'vitest';
import type { OrderingIndication } from '../../base/core/index.ts';
import { TestCluster } from '../../base/core/testing.ts';
import { defaultRaftConfig, Raft, type RaftMessage, type RaftRecord, raftProtocol } from './index.ts';

/** A node that nobody answers, with a quick disk. */
class Alone {
  readonly raft: Raft;
  readonly sent: RaftMessage[] = [];
  readonly cluster: TestCluster<RaftMessage, RaftRecord, OrderingIndication>;

  constructor(raft: Raft, records: readonly RaftRecord[] = []) {
    this.raft = raft;
    this.cluster = new TestCluster([raft.id], () => raft, {
      atOnce: () => true,
      message: (_from, _to, message) => void this.sent.push(message),
    });
    this.cluster.journal(raft.id).kept.push(...records);
    this.cluster.start(raft.id);
  }

  /** Fires timers until `untilUs`; of those due at one instant the highest number first, as a host may. */
  run(untilUs: number): void {
    const { cluster, raft } = this;
    for (;;) {
      const [next] = [...cluster.host(raft.id).timers].filter(([, at]) => at <= untilUs).sort((a, b) => a[1] - b[1] || b[0] - a[0]);
      if (next === undefined) return;
      cluster.fire(raft.id, next[0]);
    }
  }

  hear(from: number, message: Partial<RaftMessage>): void {
    this.cluster.host(this.raft.id).message(from, { ...(this.sent[0] as RaftMessage), ...message });
  }
}

const typeOf = (host: Alone): number => (host.sent.at(-1) as RaftMessage).type;

test('a leader that hears nobody steps down within two election time-outs, also when heartbeats fall due at the same instants (thesis 6.2)', () => {
  expect(raftProtocol.timers).toEqual(['election', 'heartbeat']);
  expect(defaultRaftConfig.electionTimeoutUs % defaultRaftConfig.heartbeatUs).toBe(0);
  const host = new Alone(new Raft(1, [1, 2, 3], { ...defaultRaftConfig, preVote: false }));
  host.run(defaultRaftConfig.electionTimeoutUs);
  expect(host.raft.role).toBe('candidate');
  const vote = typeOf(host);
  host.hear(2, { type: (vote + 1) as RaftMessage['type'], term: 1, reject: false });
  expect(host.raft.role).toBe('leader');
  host.run(host.cluster.nowUs + 2 * defaultRaftConfig.electionTimeoutUs + 1);
  expect(host.raft.role).not.toBe('leader');
});

test('a node that is cut off keeps asking for pre-votes and never raises its term, whatever it was before (thesis 9.6)', () => {
  const records = [{ term: 4, vote: 0, commit: 0, first: 1, entries: [], snapshot: null, baseTerm: 0 }];
  const host = new Alone(new Raft(1, [1, 2, 3], { ...defaultRaftConfig, version: 2 }), records);
  host.run(20 * defaultRaftConfig.electionTimeoutUs);
  expect(host.raft.term).toBe(4);
  expect(host.raft.role).toBe('pre-candidate');
  expect(host.sent.length).toBeGreaterThan(10);
});
