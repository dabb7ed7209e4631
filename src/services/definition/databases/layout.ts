/** The `replicas` of a program, as its user gives them, and the nodes that follow from them. */
import type { DatabaseName } from './kinds.ts';

export interface ReplicaOptions {
  /** The number of replicas. The default is 1. */
  readonly count?: number;
  /** PostgreSQL: a commit waits until one replica has flushed it, or so many. The default is false. */
  readonly synchronous?: boolean | number;
  /** Redis: the number of Sentinels, which then carry out the fail-overs. The default is none. */
  readonly sentinels?: number;
}

/** A number is the `count`. */
export type ReplicasDefinition = { readonly [name in DatabaseName]?: number | ReplicaOptions };

export interface ClusterLayout {
  readonly database: DatabaseName;
  /** The names of its servers. The first begins as the primary. */
  readonly members: readonly string[];
  readonly sentinels: readonly string[];
  /** The number of replicas for which a commit waits. */
  readonly synchronous: number;
}

/** Who chooses the primary: the simulator as a managed service, Redis's Sentinels, or the members themselves. */
export const orchestratorOf = ({ database, sentinels }: ClusterLayout): 'managed' | 'sentinels' | 'elections' =>
  database === 'mongodb' ? 'elections' : sentinels.length > 0 ? 'sentinels' : 'managed';

/** The host name that leads to a replica. That of the database leads to its primary. */
export const readerEndpointOf = (database: DatabaseName): string => `${database}-replica`;

interface WithClusters {
  readonly databases: readonly DatabaseName[];
  readonly clusters?: readonly ClusterLayout[] | undefined;
}

/** The nodes of one database. */
export function nodesOf(database: DatabaseName, { clusters }: Pick<WithClusters, 'clusters'>): readonly string[] {
  const cluster = clusters?.find((each) => each.database === database);
  return cluster === undefined ? [database] : [...cluster.members, ...cluster.sentinels];
}

/** The nodes of all databases, in the order of their ids. */
export const databaseNodesOf = (program: WithClusters): readonly string[] => program.databases.flatMap((name) => nodesOf(name, program));

/** All host names of a database. */
export function hostNamesOf(database: DatabaseName, program: Pick<WithClusters, 'clusters'>): readonly string[] {
  const nodes = nodesOf(database, program);
  return nodes.length === 1 ? nodes : [database, readerEndpointOf(database), ...nodes];
}

/** A change of the primary. */
export interface Failover {
  readonly database: DatabaseName;
  /** `failover`: the primary had crashed. `split-brain`: it ran on behind a partition. `switchover`: it was planned. */
  readonly kind: 'failover' | 'split-brain' | 'switchover';
  /** The old primary, and the new one. They are the same if a primary has lost writes in a crash, and is the primary again. */
  readonly from: string;
  readonly to: string;
  readonly atMs: number;
  /** The number of commits or commands that the old primary acknowledged, and that the new one does not have. */
  readonly lostWrites: number;
}
