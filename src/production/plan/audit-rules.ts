/** Rules that a plan is held to. Each is data: what it finds, how bad that is, why, what to do, and where it comes from. */
import { bearsLiars, byzantineQuorum, faultyVotes, hasLeader } from './decision.ts';
import { adviceFor, models } from './kinds-of-data.ts';
import { leaderPlaces, quorumOf, votesOf } from './latency.ts';
import { judgeNeeds } from './needs.ts';
import { estimatedPairs } from './network.ts';
import { writeAvailability } from './outages.ts';
import { domainsOf, type Plan } from './plan.ts';
import type { Practice } from './practices.ts';
import { isTooWeak } from './stores.ts';
import { fatal, writeLossOf } from './survival.ts';
import { hasFixedLeader, replicationOf, withFailover } from './systems/replication-of.ts';

export type Severity = 'error' | 'warning' | 'note';

export interface Rule {
  readonly name: string;
  readonly severity: Severity;
  /** What is wrong in this plan, in a sentence; null: nothing. */
  find(plan: Plan): string | null;
  readonly because: string;
  readonly remedy: string;
  readonly source: string;
}

const strong = ['raft', 'paxos', 'pbft', 'tendermint', '2pc', 'quorum'];

/** Questions that the plan answers with no, or not at all. */
const unanswered = ({ practices }: Plan, practice: Practice, sentence: string): string | null =>
  practices[practice] === true ? null : sentence;
const named = (items: readonly { readonly name: string }[]): string => items.map((item) => item.name).join(', ');

const electsByMajority = ({ protocol, system }: Plan): boolean =>
  system === undefined ? protocol === 'raft' || protocol === 'paxos' : system.mongodb !== undefined;

export const rules: readonly Rule[] = [
  {
    name: 'needs-not-met',
    severity: 'error',
    find(plan) {
      const missed = judgeNeeds(plan, leaderPlaces(plan)[0].clients, () => writeAvailability(plan)).filter(({ met }) => !met);
      return missed.length === 0 ? null : missed.map(({ wanted, is }) => `${wanted} (${is})`).join('; ');
    },
    because: 'the plan asks for this under `needs`',
    remedy: 'make a change that `lightcone plan` suggests, or ask for less',
    source: 'the plan',
  },
  {
    name: 'quorum-has-no-effect',
    severity: 'error',
    find(plan) {
      const { reads, writes } = quorumOf(plan);
      if (plan.quorum === null || (plan.quorum.reads === reads && plan.quorum.writes === writes)) return null;
      return `${plan.protocol} waits for ${reads} votes in a read and ${writes} in a write, whatever \`quorum\` says`;
    },
    because: 'only raft, paxos and quorum let you choose; all figures use the quorums of the protocol',
    remedy: 'remove `quorum`, or choose one of those protocols',
    source: 'the plan',
  },
  {
    name: 'quorums-do-not-meet',
    severity: 'error',
    find(plan) {
      const { reads, writes } = quorumOf(plan);
      const votes = votesOf(plan.nodes);
      const needsNewest = plan.data.filter(({ kind }) => models.indexOf(adviceFor(kind).model) <= models.indexOf('linearizability'));
      if (plan.system !== undefined || reads + writes > votes || !strong.includes(plan.protocol)) return null;
      return `R + W = ${reads + writes} is not more than the ${votes} votes${needsNewest.length === 0 ? '' : `, but ${named(needsNewest)} must be read as last written`}`;
    },
    because: 'a read may ask only nodes that do not have the newest write',
    remedy: 'raise R or W until R + W > N',
    source: 'Gifford 1979',
  },
  {
    name: 'writes-do-not-meet',
    severity: 'warning',
    find(plan) {
      const { writes } = quorumOf(plan);
      const votes = votesOf(plan.nodes);
      return plan.protocol === 'quorum' && 2 * writes <= votes ? `W = ${writes} is not more than half of the ${votes} votes` : null;
    },
    because: 'two writes at the same time may both succeed on different nodes, and leave siblings that somebody has to merge',
    remedy: 'raise W above half, or merge siblings (for example with replicated data types)',
    source: 'DeCandia et al. 2007, 4.4',
  },
  {
    name: 'even-number-of-voters',
    severity: 'warning',
    find(plan) {
      const votes = votesOf(plan.nodes);
      return electsByMajority(plan) && votes % 2 === 0 ? `${votes} votes tolerate no more failures than ${votes - 1}` : null;
    },
    because: 'a majority of an even number is larger, and a split into halves stops both',
    remedy: 'take one voter away, or add a witness',
    source: 'Ongaro 2014, 4.2; etcd FAQ',
  },
  {
    name: 'too-few-for-liars',
    severity: 'error',
    find(plan) {
      const votes = votesOf(plan.nodes);
      return bearsLiars(plan.protocol) && faultyVotes(votes) === 0 ? `${votes} votes bear no Byzantine node` : null;
    },
    because: '3 f + 1 nodes are needed for f that lie',
    remedy: `take 4 nodes for one liar (${byzantineQuorum(4)} must agree), or 7 for two`,
    source: 'Pease, Shostak, Lamport 1980',
  },
  {
    name: 'majority-in-one-zone',
    severity: 'error',
    find(plan) {
      // A primary that nobody replaces is the finding of `no-failover`.
      const zones = domainsOf(plan.nodes, 'zone').length > 1 ? fatal(hasFixedLeader(plan) ? withFailover(plan) : plan, 'zone') : [];
      return zones.length === 0 ? null : `without the zone ${zones[0]?.name} nothing can be written`;
    },
    because: 'zones fail as a whole: power, cooling, network',
    remedy: 'put the voters into three zones or more, none of which has a majority',
    source: 'Google SRE Book, chapter 23',
  },
  {
    name: 'all-in-one-zone',
    severity: 'warning',
    find: (plan) => (plan.nodes.length > 1 && domainsOf(plan.nodes, 'zone').length === 1 ? 'all nodes are in one zone' : null),
    because: 'zones fail as a whole: power, cooling, network',
    remedy: 'put the voters into three zones',
    source: 'Google SRE Book, chapter 23',
  },
  {
    name: 'two-sites-without-witness',
    severity: 'warning',
    find(plan) {
      const regions = domainsOf(plan.nodes, 'region');
      const votes = plan.system === undefined ? strong.includes(plan.protocol) : electsByMajority(plan);
      return regions.length === 2 && votes && fatal(plan, 'region').length > 0
        ? `${regions.join(' and ')} are two sites: the loss of ${fatal(plan, 'region')[0]?.name} stops writes`
        : null;
    },
    because: 'one of two sites always has the majority, and nobody can tell a dead site from a cut link',
    remedy: 'add a voter in a third region: a witness without data is enough, except for the majority writes of MongoDB',
    source: 'Gilbert, Lynch 2002; PostgreSQL and etcd documentation on quorum',
  },
  {
    name: 'last-writer-wins',
    severity: 'error',
    find({ data, system }) {
      const usual = system?.cassandra === undefined ? undefined : 'last-writer-wins';
      const lossy = data.filter(({ kind, conflicts = usual }) => conflicts === 'last-writer-wins' && !['feed', 'presence'].includes(kind));
      return lossy.length === 0 ? null : `${named(lossy)}: of two writes at the same time the later clock wins`;
    },
    because: 'clocks differ, so an acknowledged write is lost silently, and the older one may win',
    remedy: 'refuse one of the writes (compare and set), or merge both',
    source: 'Kingsbury 2013, "The trouble with timestamps"',
  },
  {
    name: 'conflicts-unresolved',
    severity: 'warning',
    find({ protocol, system, data }) {
      if (hasLeader(protocol)) return null;
      if (data.length === 0) return 'several nodes accept writes, but the plan names no data and no strategy for conflicts';
      const open = data.filter(({ conflicts }) => conflicts === 'reject' || (conflicts === undefined && system === undefined));
      return open.length === 0 ? null : `${named(open)}: several nodes accept writes, and nothing resolves their conflicts`;
    },
    because: 'without a leader two writes at the same time both succeed, so neither can be rejected',
    remedy: 'merge them (for example with replicated data types), and say so with `conflicts` under `data`',
    source: 'DeCandia et al. 2007, 4.4',
  },
  {
    name: 'acknowledged-writes-at-risk',
    severity: 'warning',
    find(plan) {
      const loss = plan.mayLoseWrites === true ? null : writeLossOf(plan);
      const setting = replicationOf(plan)?.moreCopies ?? 'wait for more replicas';
      return loss === null ? null : `the loss of the ${loss.domain} ${loss.names[0]} can lose acknowledged writes (${setting})`;
    },
    because: 'a write is acknowledged before a replica outside that place has it',
    remedy: 'wait for a copy elsewhere, or accept the risk with `mayLoseWrites: true`',
    source: 'Kleppmann 2017, chapter 5',
  },
  {
    name: 'no-failover',
    severity: 'warning',
    find(plan) {
      if (plan.protocol === '2pc') return 'two-phase commit blocks while its coordinator is down';
      if (plan.system === undefined) return null;
      const helped = (['node', 'zone', 'region'] as const).find((one) => fatal(withFailover(plan), one).length < fatal(plan, one).length);
      return helped === undefined ? null : `after the loss of a ${helped}, writes stop until a person acts`;
    },
    because: 'nothing decides which of the other nodes takes over',
    remedy: 'let a consensus protocol choose (for PostgreSQL: Patroni with etcd), or let clients of Cassandra switch datacenters',
    source: 'Gray, Lamport 2006; PostgreSQL documentation, "Failover"',
  },
  {
    name: 'one-node-stops-it',
    severity: 'warning',
    find(plan) {
      const [first] = plan.protocol === '2pc' ? [] : fatal(withFailover(plan), 'node');
      return first === undefined ? null : `without ${first.name} too few nodes are left, whoever takes over`;
    },
    because: 'every restart and every upgrade of that node is an outage',
    remedy: 'add nodes until a write can do without any one of them',
    source: 'the plan',
  },
  {
    name: 'leases-trust-clocks',
    severity: 'warning',
    find: (plan) =>
      plan.leaseReads === true ? unanswered(plan, 'clocksWatched', 'reads rely on a lease, but nothing limits clock drift') : null,
    because: 'a leader whose clock is slow, or that was paused, answers old values after another leader was elected',
    remedy: 'limit and watch drift and pauses, or confirm each read with a quorum',
    source: 'Ongaro 2014, 6.4.1',
  },
  {
    name: 'weaker-than-needed',
    severity: 'error',
    find(plan) {
      const needy = plan.data.filter((item) => isTooWeak(plan, item));
      return needy.length === 0 ? null : needy.map(({ name, kind }) => `${name} needs ${adviceFor(kind).model}`).join(', ');
    },
    because: 'the protocol of the plan does not give that, so clients can see or write values that contradict each other',
    remedy: 'keep this data in the kind of store that `lightcone plan` names for it',
    source: 'Gilbert, Lynch 2002',
  },
  {
    name: 'no-fencing-tokens',
    severity: 'warning',
    find: (plan) =>
      plan.data.some(({ kind }) => kind === 'locks')
        ? unanswered(plan, 'fencingTokens', 'locks are used, but storage does not check a fencing token')
        : null,
    because: 'a holder that pauses goes on when its lock has expired and somebody else holds it',
    remedy: 'give each holder a larger number, and let storage refuse smaller ones',
    source: 'Kleppmann 2016, "How to do distributed locking"',
  },
  {
    name: 'unsafe-retries',
    severity: 'warning',
    find: (plan) => unanswered(plan, 'idempotentRetries', 'the plan does not say that requests are safe to repeat'),
    because: 'a client that got no answer does not know whether its write happened',
    remedy: 'give each request an id, and remember the answers',
    source: 'Ongaro 2014, 6.3',
  },
  {
    name: 'unbounded-caches',
    severity: 'warning',
    find: (plan) => unanswered(plan, 'boundedCaches', 'the plan does not limit the age of cached answers'),
    because: 'a cache without a limit may return an old value for ever',
    remedy: 'give every entry an expiry time, and measure its age',
    source: 'Gray, Cheriton 1989 (leases)',
  },
  {
    name: 'round-trips-assumed',
    severity: 'note',
    find: (plan) => (estimatedPairs(plan).length > 0 ? 'round trips follow from distances, not from measurements' : null),
    because: 'real routes take 1.3 to 5.4 times the time of a straight fibre',
    remedy: 'measure them, and name the table in `roundTrips`',
    source: 'two public tables of cloud regions',
  },
  {
    name: 'partitions-untested',
    severity: 'warning',
    find: (plan) => unanswered(plan, 'partitionsTested', 'network partitions are not tested'),
    because: 'most bugs that lose data show only then',
    remedy: 'cut links on purpose: `npx lightcone check` does it to a real system, `simulate` to a Node.js service',
    source: 'Alquraan et al. 2018',
  },
  {
    name: 'upgrades-untested',
    severity: 'note',
    find: (plan) => unanswered(plan, 'upgradesTested', 'old and new versions are not tested together'),
    because: 'in a rolling upgrade both run at the same time and read what the other one wrote',
    remedy: 'test each release together with the one before',
    source: 'Zhang et al. 2021',
  },
  {
    name: 'restores-untested',
    severity: 'note',
    find: (plan) => unanswered(plan, 'restoresTested', 'a restore from the backup is not tested'),
    because: 'replicas copy a mistake as fast as anything else',
    remedy: 'restore regularly, and compare',
    source: 'Google SRE Book, chapter 26',
  },
  {
    name: 'lag-unwatched',
    severity: 'warning',
    find: (plan) => unanswered(plan, 'lagWatched', 'nobody watches how far replicas are behind'),
    because: 'a replica that lags returns old values, and promoting it loses writes',
    remedy: 'an alert on lag in seconds, measured with a written heartbeat',
    source: 'Google SRE Book, chapter 6',
  },
  {
    name: 'replicas-uncompared',
    severity: 'warning',
    find: (plan) =>
      plan.nodes.length === 1 || (bearsLiars(plan.protocol) && faultyVotes(votesOf(plan.nodes)) > 0)
        ? null
        : unanswered(plan, 'replicasCompared', 'nobody would notice a node that answers differently from the others'),
    because: 'the protocol trusts every node, so a bug, a bad disk or a wrong restore goes unnoticed',
    remedy: 'compare checksums of the replicas, and read a canary through each of them, as `npx lightcone watch` does',
    source: 'Chandra, Griesemer, Redstone 2007, 6.2',
  },
  {
    name: 'leaders-unwatched',
    severity: 'note',
    find: (plan) =>
      hasLeader(plan.protocol) ? unanswered(plan, 'leadersWatched', 'nobody watches whether there is exactly one leader') : null,
    because: 'two leaders, or none, is the first sign that promises break',
    remedy: 'an alert on the number of leaders of one epoch',
    source: 'etcd documentation, metrics',
  },
];
