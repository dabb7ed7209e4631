/** A plan: where replicas and clients stand, how they agree, and what is asked of them. */
import type { PlanProtocol } from '../../base/core/index.ts';
import type { DataKind } from './kinds-of-data.ts';
import type { Position } from './physics.ts';

/** A failure domain: a group of nodes that fail together. */
export type Domain = 'node' | 'zone' | 'region';

export interface PlannedNode {
  readonly name: string;
  readonly region: string;
  /** The zone within the region. */
  readonly zone: string;
  /** The number of votes. 0: a replica that does not vote. */
  readonly weight: number;
  /** A witness votes, but has no data and never leads. */
  readonly witness: boolean;
}

export interface RoundTrip {
  readonly between: readonly [string, string];
  readonly ms: number;
  readonly p99Ms?: number;
}

export interface Needs {
  readonly writeMs?: number;
  readonly readMs?: number;
  /** The loss of any one of these must not stop writes. */
  readonly survives?: Domain;
  /** Share of the time in which writes succeed, in percent. */
  readonly availability?: number;
}

export interface PlannedData {
  readonly name: string;
  readonly kind: DataKind;
  readonly conflicts?: 'last-writer-wins' | 'merge' | 'reject';
  /** For stock: see `Overselling`. */
  readonly requestsPerSecond?: number;
  readonly popularity?: number;
  readonly items?: number;
  readonly windowMs?: number;
  /** The cost of one oversold item, in any currency. */
  readonly oversoldItemCost?: number;
}

/** `manual`: nothing changes until a person acts, so the failure counts as an outage. */
export type Failover = 'manual' | 'automatic';

export interface PostgresSettings {
  /** The number in `synchronous_standby_names`. The default is 0: all standbys are asynchronous. */
  readonly synchronousStandbys?: number;
  readonly method?: 'any' | 'first';
  readonly failover?: Failover;
}

export interface MongodbSettings {
  /** The write concern. The default is MongoDB's own for these members. */
  readonly w?: 'majority' | number;
}

export const cassandraLevels = ['ONE', 'TWO', 'THREE', 'QUORUM', 'ALL', 'LOCAL_ONE', 'LOCAL_QUORUM', 'EACH_QUORUM'] as const;
export type CassandraLevel = (typeof cassandraLevels)[number];

export interface CassandraSettings {
  readonly reads: CassandraLevel;
  readonly writes: CassandraLevel;
  /** Whether clients switch to another datacenter. */
  readonly failover?: Failover;
}

export interface KafkaSettings {
  readonly acks?: 'all' | 1;
  readonly 'min.insync.replicas'?: number;
}

/** A real system with its settings. At most one of these is given. */
export interface PlannedSystem {
  readonly postgres?: PostgresSettings;
  readonly mongodb?: MongodbSettings;
  readonly cassandra?: CassandraSettings;
  readonly kafka?: KafkaSettings;
}

export const systemNames = ['postgres', 'mongodb', 'cassandra', 'kafka'] as const;

export interface Plan {
  readonly name: string;
  /** With a `system`, this is only its family: `raft` if it has a leader, else `quorum`. */
  readonly protocol: PlanProtocol;
  /** The real system whose rules replace those of the protocol. */
  readonly system?: PlannedSystem;
  /** The leader answers reads by itself while it holds a lease. */
  readonly leaseReads?: boolean;
  /** Whether `needs.survives` accepts the loss of acknowledged writes. The default is true for `quorum`, `causal` and `eventual`. */
  readonly mayLoseWrites?: boolean;
  readonly nodes: readonly PlannedNode[];
  /** The names of the nodes that the plan gives no zone, so that their `zone` is an assumption. */
  readonly assumedZones?: readonly string[];
  /** Positions of all regions that nodes and clients name, unless all their round trips are measured. */
  readonly regions: ReadonlyMap<string, Position>;
  /** Share of the requests by region; the shares add up to 1. */
  readonly clients: ReadonlyMap<string, number>;
  /** Names of nodes that are down. */
  readonly lost: ReadonlySet<string>;
  /** The region or the node that leads; null: the best one. */
  readonly leader: string | null;
  /** How many must answer; null: a majority. */
  readonly quorum: { readonly reads: number; readonly writes: number } | null;
  readonly roundTrips: readonly RoundTrip[];
  readonly needs: Needs;
  /** The availability of each kind of failure domain, in percent. */
  readonly up: { readonly [domain in Domain]: number };
  /** How much longer than its median a round trip takes at p99. */
  readonly tail: number;
  /** The capacity of one node; null: it is not known. */
  readonly load: { readonly perNode: number; readonly readShare: number } | null;
  readonly data: readonly PlannedData[];
  readonly practices: { readonly [name: string]: boolean };
}

/** The name of the node, zone or region that a node is lost with. */
export const domainOf = (node: PlannedNode, domain: Domain): string =>
  domain === 'node' ? node.name : domain === 'region' ? node.region : `${node.region}/${node.zone}`;

export const domainsOf = (nodes: readonly PlannedNode[], domain: Domain): string[] => [
  ...new Set(nodes.map((node) => domainOf(node, domain))),
];
