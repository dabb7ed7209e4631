/** One partition of a Kafka topic (its documentation, "Replication", and the high watermark in the broker's `Partition.scala`). */
import { askQuorum, nearestReadMs } from '../decision.ts';
import type { KafkaSettings, Plan } from '../plan.ts';
import { anyOf, type Replication, refuseNodes } from './replication.ts';

export function kafkaReplication({ nodes }: Plan, settings: KafkaSettings): Replication {
  const { acks = 'all', 'min.insync.replicas': minInSync = 1 } = settings;
  // Replicas that fall behind leave the in-sync set, so an acknowledged write may have no more copies than this.
  const copies = acks === 'all' ? minInSync : 1;
  // Below `min.insync.replicas` the high watermark stands still: with acks=1, writes are acknowledged that no consumer sees.
  const readable = acks === 'all' ? 1 : minInSync;
  const tooMany = { path: 'kafka.min.insync.replicas', must: `must be at most ${nodes.length}, the replicas`, value: minInSync };
  return {
    title: `Kafka with acks=${acks} and min.insync.replicas=${minInSync}`,
    refusal: refuseNodes(nodes, 'Kafka', { nonVoters: false, witnesses: false }) ?? (minInSync <= nodes.length ? null : tooMany),
    quorums: { reads: anyOf(readable, nodes), writes: anyOf(copies, nodes) },
    onlyCopies: anyOf(copies, nodes),
    moreCopies: 'use `acks: all`, with `min.insync.replicas` above the replicas of any one place and below their total',
    // A producer cannot check and write in one step, which the two strongest models need.
    model: 'causal consistency',
    keepsLog: acks === 'all',
    delays: acks === 'all' && nodes.length > 1 ? 4 : 2,
    assumptions: [
      'The nodes are the replicas of one partition. The controllers are assumed to keep their quorum: plan them as Raft.',
      acks === 'all'
        ? 'A write waits for every replica that is in sync, not only for `min.insync.replicas` of them.'
        : 'With acks=1, `min.insync.replicas` does not protect a write, but consumers see no new records while fewer replicas are in sync.',
      'A read of any value asks the nearest replica, which needs `replica.selector.class` and `client.rack`. Otherwise it asks the leader.',
    ],
    times(group) {
      const client = 2 * group.clientWay(group.leader);
      const inSync = nodes.filter((_, i) => Number.isFinite(group.clientWay(i))).length;
      return {
        write: acks === 'all' ? client + askQuorum(group, group.leader, Math.max(inSync, minInSync)) : client,
        // Consumers see a record only when all replicas in sync have it.
        newestRead: acks === 'all' ? client : null,
        anyRead: nearestReadMs(group),
      };
    },
  };
}
