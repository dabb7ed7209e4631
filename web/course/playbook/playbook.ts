/** From the needs of a system to an architecture, and to the files for `plan`, `simulate` and `watch`. */
import { leaderPlaces, type Plan, parsePlan, roundTripsOf } from '../../../src/production/plan/index.ts';
import { toYaml } from './yaml-text.ts';

export const places = ['virginia', 'ohio', 'oregon', 'sao-paulo', 'ireland', 'frankfurt', 'mumbai', 'singapore', 'tokyo'] as const;

type Kind = Plan['data'][number]['kind'];

export interface Needs {
  /** Any text. */
  readonly name: string;
  readonly strong: boolean;
  /** Every site takes writes while it is cut off. */
  readonly alwaysWritable: boolean;
  readonly audit: boolean;
  /** The planner's kind of data. One that does not fit the other answers is replaced by the first that does. */
  readonly kind?: Kind;
  readonly survives: 'zone' | 'region';
  /** To survive a zone, only the first is used. */
  readonly regions: readonly [string, string, string];
  /** Host names or IP addresses, each with an optional port. */
  readonly hosts: readonly [string, string, string];
}

interface Architecture {
  readonly title: string;
  readonly why: string;
  /** The fields of the plan that say how replicas agree. */
  readonly mechanism: object;
  /** The kinds of data that need what it gives. */
  readonly kinds: readonly [Kind, ...Kind[]];
  readonly conflicts?: 'merge';
  readonly scenario: { readonly target: string; readonly about: string; readonly checks: readonly string[]; readonly readMode?: 'stale' };
  readonly system: 'etcd' | 'postgres';
  /** What the scenario and the watch configuration cover. */
  readonly notes: readonly [scenario: string, watch: string];
}

const consensus = {
  target: 'raft',
  about: 'The leader is cut off, and no read may return an old value.',
  checks: ['linearizability', 'split-brain'],
};
const realServers = (system: Architecture['system']): string =>
  `This file is for the simulator only. \`lightcone check ${system}\` tests real servers on your machine, with scenarios of its own.`;
const PRIMARY_ALERTS = 'It alerts on two primaries, on none, and on lag.';

const architectures = {
  ledger: {
    title: 'One ordered log, copied before it is confirmed',
    why: 'An audit trail needs one order without gaps. Append events to PostgreSQL with a synchronous standby and automatic failover; `lightcone/events` is such a store.',
    mechanism: { postgres: { synchronousStandbys: 1, failover: 'automatic' } },
    kinds: ['audit'],
    scenario: consensus,
    system: 'postgres',
    notes: [`Raft stands in for PostgreSQL and its failover here. ${realServers('postgres')}`, PRIMARY_ALERTS],
  },
  consensus: {
    title: 'Consensus on three servers',
    why: 'Every read and write goes through a majority, as in etcd. The side of a partition that has no majority refuses both.',
    mechanism: { protocol: 'raft' },
    kinds: ['stock', 'money', 'locks', 'names'],
    scenario: consensus,
    system: 'etcd',
    notes: [`It cuts off the leader. ${realServers('etcd')}`, 'It alerts on a lost majority, on lag, and on members whose data differ.'],
  },
  merging: {
    title: 'Every site writes, and they merge later',
    why: 'No write waits for another site, so concurrent writes must merge. Keep the data in the types of `lightcone/crdt`, with a PostgreSQL server at each site. The price: if a server is destroyed, you lose the confirmed writes that it had not yet passed on.',
    mechanism: { protocol: 'causal', mayLoseWrites: true },
    kinds: ['cart', 'chat', 'documents', 'counters'],
    conflicts: 'merge',
    scenario: {
      target: 'crdt:map',
      about: 'One site is cut off while all write, and all must end with the same data.',
      checks: ['strong-eventual-consistency', 'convergence'],
    },
    system: 'postgres',
    notes: [
      'It cuts off one site, and checks that all converge.',
      'It watches the database of each site by itself. It cannot see whether the sites have merged.',
    ],
  },
  replicas: {
    title: 'One primary, with asynchronous replicas',
    why: 'Nothing that you asked for needs a write to wait for a second server. The price: replicas lag, and a failover can lose the newest writes.',
    mechanism: { postgres: { synchronousStandbys: 0, failover: 'automatic' }, mayLoseWrites: true },
    kinds: ['profile', 'catalogue', 'feed'],
    scenario: {
      target: 'raft',
      about: 'The leader is cut off while replicas serve reads.',
      checks: ['split-brain', 'convergence'],
      readMode: 'stale',
    },
    system: 'postgres',
    notes: [
      `Raft with local reads stands in for PostgreSQL here, so no failover loses a write. ${realServers('postgres')}`,
      PRIMARY_ALERTS,
    ],
  },
} as const satisfies { readonly [name: string]: Architecture };

export interface PlaybookFile {
  readonly name: string;
  readonly title: string;
  readonly note: string;
  readonly text: string;
  readonly command: string;
}

export interface Playbook {
  readonly title: string;
  readonly why: string;
  /** Why the needs cannot all be met. Null: they can. */
  readonly conflict: string | null;
  /** The planner's median time of a write, for the clients of each region. */
  readonly writeMs: readonly (readonly [region: string, ms: number])[];
  readonly files: readonly PlaybookFile[];
}

const HOST = /^(?:[a-z0-9](?:[a-z0-9_.-]*[a-z0-9])?|\[[0-9a-f:]+\])(?::\d{1,5})?$/i;

function hostProblem(host: string): boolean {
  return !HOST.test(host) || !URL.canParse(`http://${host}`) || /:0+$/.test(host);
}

const withPort = (host: string, port: number): string => (/:\d+$/.test(host) ? host : `${host}:${port}`);
const addressOf = (host: string, system: Architecture['system']): string =>
  system === 'etcd' ? `http://${withPort(host, 2379)}` : `postgres://watcher@${withPort(host, 5432)}`;

function architectureOf({ audit, strong, alwaysWritable }: Needs): Architecture {
  if (audit) return architectures.ledger;
  if (strong) return architectures.consensus;
  return alwaysWritable ? architectures.merging : architectures.replicas;
}

/** The kinds of data that fit the answers, and the one that the plan describes. */
export function kindsOf(needs: Needs): { readonly kinds: readonly Kind[]; readonly kind: Kind } {
  const { kinds } = architectureOf(needs);
  return { kinds, kind: kinds.find((kind) => kind === needs.kind) ?? kinds[0] };
}

/** One sentence on what must be corrected first, or null. It does not repeat a host, which may hold a password. */
export function problemOf(needs: Needs): string | null {
  const { name, survives, regions, hosts } = needs;
  if (name.trim() === '') return 'Give the system a name.';
  if (survives === 'region' && new Set(regions).size < 3)
    return 'Choose three different regions: with two, one of them holds the majority.';
  const wrong = hosts.findIndex(hostProblem);
  if (wrong >= 0) return `Server ${wrong + 1} must be a host name or IP address with an optional port, such as db1.internal:5432.`;
  const addresses = hosts.map((host) => addressOf(host.toLowerCase(), architectureOf(needs).system));
  return new Set(addresses).size < 3 ? 'The three servers must have different addresses.' : null;
}

function planOf(needs: Needs, { mechanism, conflicts }: Architecture): object {
  const { name, survives, regions } = needs;
  const { kind } = kindsOf(needs);
  const nodes = ['a', 'b', 'c'].map((zone, i) => ({
    name: `n${i + 1}`,
    ...(survives === 'zone' ? { region: regions[0], zone } : { region: regions[i] }),
  }));
  return { plan: 1, name, ...mechanism, nodes, needs: { survives }, data: [{ name: kind, kind, ...(conflicts && { conflicts }) }] };
}

function scenarioOf(plan: Plan, { target, about, checks, readMode }: Architecture['scenario']): object {
  const roundTrips = roundTripsOf(plan).map(({ between, ms }) => ({ between, ms: Math.max(1, Math.round(ms)) }));
  const isRaft = target === 'raft';
  return {
    scenario: 1,
    name: plan.name,
    about,
    target,
    nodes: plan.nodes.map(({ name, region }) => ({ name, region })),
    roundTrips,
    // Longer than any round trip between the regions.
    ...(isRaft && { settings: { electionTimeoutMs: 1500, heartbeatMs: 150, attemptMs: 2000, giveUpMs: 5000 } }),
    workload: {
      kind: 'kv',
      clients: 3,
      operations: 150,
      ratePerSecond: 5,
      regions: [...new Set(plan.nodes.map(({ region }) => region))],
      ...(readMode && { readMode }),
    },
    faults: [{ fault: 'partition', shape: 'isolate', node: isRaft ? 'leader' : 'n1', atMs: 8000, forMs: 8000 }],
    checks: checks.map((check) => ({ check })),
    // Between distant regions the operations take longer than the default of 30 s, and the replicas need time after them.
    durationMs: 120_000,
  };
}

function watchOf({ name, hosts, audit }: Needs, architecture: Architecture): object {
  // The name of a cluster becomes a label of metrics and a part of addresses.
  const label =
    name
      .toLowerCase()
      .match(/[a-z0-9]+/g)
      ?.join('-') ?? 'main';
  const { system } = architecture;
  const more = system === 'etcd' ? { compareEveryMs: 600_000 } : { passwordVariable: 'WATCHER_PASSWORD' };
  const cluster = (some: readonly string[]): object => ({ servers: some.map((host) => addressOf(host, system)), ...more });
  const clusters =
    architecture === architectures.merging ? hosts.map((host, i) => [`${label}-n${i + 1}`, cluster([host])]) : [[label, cluster(hosts)]];
  return { watch: 1, clusters: Object.fromEntries(clusters), ...(audit && { recording: { folder: 'seen', hours: 24 } }) };
}

/** `needs` must have no problem. */
export function playbookOf(needs: Needs): Playbook {
  const architecture = architectureOf(needs);
  const { title, why, scenario, system, notes } = architecture;
  const plan = planOf(needs, architecture);
  const planned = parsePlan(plan, 'plan.yaml', () => '');
  const isImpossible = needs.alwaysWritable && architecture !== architectures.merging;
  const conflict = `No system gives both: sites that cannot talk cannot keep ${needs.audit ? 'one order of changes' : 'each other’s reads current'} (CAP). These files give up writes at a site that is cut off. Keep the data that must stay writable in a second store, and answer again for that.`;
  const login =
    system === 'postgres' ? ' Create a user `watcher` in the role `pg_monitor`, and put its password into `WATCHER_PASSWORD`.' : '';
  const faster =
    architecture === architectures.replicas && needs.survives === 'region'
      ? ' It will also point out that writes are faster if every region takes its own. You would then have to merge their conflicts, which one primary spares you.'
      : '';
  const file = (name: string, heading: string, note: string, content: object, command: string): PlaybookFile => ({
    name,
    title: heading,
    note,
    text: toYaml(content),
    command: `npx lightcone ${command} ${name}`,
  });
  return {
    title,
    why,
    conflict: isImpossible ? conflict : null,
    writeMs: leaderPlaces(planned)[0].clients.map(({ region, median }) => [region, median.write]),
    files: [
      file(
        'plan.yaml',
        'Plan it',
        `The planner gives latency and availability. Add your measured round trips when you have them.${faster}`,
        plan,
        'plan',
      ),
      file('scenario.yaml', 'Break it', notes[0], scenarioOf(planned, scenario), `simulate ${scenario.target} --scenario`),
      file('watch.yaml', 'Watch it', notes[1] + login, watchOf(needs, architecture), 'watch --config'),
    ],
  };
}
