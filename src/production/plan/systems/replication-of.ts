/** The real systems that a plan can describe in place of a protocol. */
import type { Plan } from '../plan.ts';
import { cassandraReplication } from './cassandra.ts';
import { kafkaReplication } from './kafka.ts';
import { mongodbReplication } from './mongodb.ts';
import { postgresReplication } from './postgres.ts';
import type { Replication } from './replication.ts';

/** One evaluation of a plan asks for its replication many times. */
const replications = new WeakMap<Plan, Replication | null>();

/** Null: the plan describes a protocol. */
export function replicationOf(plan: Plan): Replication | null {
  if (plan.system === undefined) return null;
  if (!replications.has(plan)) replications.set(plan, buildReplication(plan));
  return replications.get(plan) ?? null;
}

function buildReplication(plan: Plan): Replication | null {
  const { postgres, mongodb, cassandra, kafka } = plan.system ?? {};
  if (postgres !== undefined) return postgresReplication(plan, postgres);
  if (mongodb !== undefined) return mongodbReplication(plan, mongodb);
  if (cassandra !== undefined) return cassandraReplication(plan, cassandra);
  return kafka === undefined ? null : kafkaReplication(plan, kafka);
}

/** Whether the leader stays where it is when it fails. */
export const hasFixedLeader = ({ system }: Plan): boolean => system?.postgres !== undefined && system.postgres.failover !== 'automatic';

/** The plan as it would be with automatic fail-over. */
export function withFailover(plan: Plan): Plan {
  const { postgres, cassandra } = plan.system ?? {};
  if (postgres !== undefined) return { ...plan, system: { postgres: { ...postgres, failover: 'automatic' } } };
  return cassandra === undefined ? plan : { ...plan, system: { cassandra: { ...cassandra, failover: 'automatic' } } };
}
