/** What gets worse when a plan is changed. */
import { rules } from './audit-rules.ts';
import { bearsLiars, faultyVotes } from './decision.ts';
import { votesOf, type Waiting } from './latency.ts';
import { msInWords } from './needs.ts';
import { type Domain, domainOf, domainsOf, type Plan } from './plan.ts';
import { losingWrites, mayLoseWrites, quorumsOf, workingWithout } from './survival.ts';
import { patroniSettings } from './systems/postgres.ts';
import { hasFixedLeader } from './systems/replication-of.ts';

export interface Evaluated {
  readonly plan: Plan;
  readonly clients: readonly Waiting[];
}

export interface Price {
  /** Each disadvantage in words. */
  readonly items: readonly string[];
  /** The change adds an audit error, a single point of failure, conflicts, stale reads, or a loss of writes that the plan does not accept. */
  readonly weakensGuarantees: boolean;
}

const domains = ['node', 'zone', 'region'] as const;
type Places = { readonly [domain in Domain]: readonly string[] };

/** Findings whose subject the price states from the failures themselves. */
const STATED = ['majority-in-one-zone', 'two-sites-without-witness', 'acknowledged-writes-at-risk', 'one-node-stops-it', 'no-failover'];
const checked = rules.filter(({ name, severity }) => name !== 'needs-not-met' && (severity === 'error' || !STATED.includes(name)));
const NAMES_SHOWN = 3;
/** A wait is worth a mention if it grows by more than a tenth. */
const SLOWER = 1.1;

function weaknessesOf(plan: Plan) {
  const quorums = quorumsOf(plan);
  const holders = plan.nodes.filter(({ witness }) => !witness);
  const each = (find: (domain: Domain) => readonly string[]): Places => ({
    node: find('node'),
    zone: find('zone'),
    region: find('region'),
  });
  const stopping = (kind: 'reads' | 'writes'): Places =>
    each((domain) => domainsOf(plan.nodes, domain).filter((name) => !workingWithout(plan, [{ domain, name }], quorums)[kind]));
  return {
    writes: stopping('writes'),
    reads: stopping('reads'),
    allCopies: each((domain) => [domainsOf(holders, domain)].filter(({ length }) => length === 1).flat()),
    loss: each((domain) => losingWrites(plan, domain)),
    findings: checked.flatMap((rule) => {
      const what = rule.find(plan);
      return what === null ? [] : [{ rule, what }];
    }),
  };
}

/** The places that are only in `after`, in words. A zone or region is left out if a part of it is named. */
function newPlaces({ nodes }: Plan, before: readonly Places[], after: Places): string | null {
  const named = new Set<string>();
  const parts = domains.flatMap((domain) => {
    const inside = (name: string) => nodes.filter((node) => domainOf(node, domain) === name);
    const names = after[domain].filter(
      (name) => !before.some((places) => places[domain].includes(name)) && !inside(name).some((node) => named.has(node.name)),
    );
    for (const node of names.flatMap(inside)) named.add(node.name);
    const more = names.length > NAMES_SHOWN ? ` and ${names.length - NAMES_SHOWN} more` : '';
    return names.length === 0 ? [] : [`a ${domain} (${names.slice(0, NAMES_SHOWN).join(', ')}${more})`];
  });
  return parts.length === 0 ? null : parts.join(' or ');
}

function longerWaits(before: readonly Waiting[], after: readonly Waiting[]): string[] {
  return (['write', 'newestRead'] as const).flatMap((kind) => {
    const slower = after.flatMap(({ region, median }, i) => {
      const [old, now] = [before[i]?.median[kind] ?? null, median[kind]];
      return old !== null && now !== null && now > old * SLOWER ? [`from ${region} ${msInWords(now)}, not ${msInWords(old)}`] : [];
    });
    return slower.length === 0 ? [] : [`${kind === 'write' ? 'writes' : 'reads of the newest value'} take longer (${slower.join('; ')})`];
  });
}

/** The reads and writes of Cassandra that the plan expects to go on in another datacenter, with the driver's options for that. */
function datacenterSwitches({ system, nodes }: Plan): Map<string, readonly string[]> {
  const { cassandra } = system ?? {};
  if (cassandra === undefined || domainsOf(nodes, 'region').length === 1) return new Map();
  const remote = '`dc-failover.max-nodes-per-remote-dc`';
  return new Map(
    (['reads', 'writes'] as const).flatMap((kind): [string, string[]][] => {
      if (!cassandra[kind].startsWith('LOCAL_')) return [[kind, [remote]]];
      return cassandra.failover === 'automatic' ? [[`local ${kind}`, [remote, '`allow-for-local-consistency-levels`']]] : [];
    }),
  );
}

function driverSettings(before: Plan, after: Plan): string[] {
  const old = datacenterSwitches(before);
  const options = new Set([...datacenterSwitches(after)].flatMap(([kind, names]) => (old.has(kind) ? [] : names)));
  return options.size === 0 ? [] : [`drivers must be configured to switch datacenters (in Java: ${[...options].join(' and ')})`];
}

function managerSettings(before: Plan, after: Plan): string[] {
  const settings = patroniSettings(after.system?.postgres);
  if (settings !== null && settings !== patroniSettings(before.system?.postgres))
    return [`a failover manager such as Patroni must run, with ${settings}`];
  return hasFixedLeader(before) && !hasFixedLeader(after) ? ['a failover manager such as Patroni must run'] : [];
}

function moreToOperate(before: Plan, after: Plan): string[] {
  const more = after.nodes.length - before.nodes.length;
  return [
    ...managerSettings(before, after),
    ...driverSettings(before, after),
    ...(more > 0 ? [more === 1 ? 'one more node' : `${more} more nodes`] : []),
  ];
}

const liarsOf = ({ protocol, nodes }: Plan): number => (bearsLiars(protocol) ? faultyVotes(votesOf(nodes)) : 0);
const readsNewest = ({ clients }: Evaluated): boolean => clients.every(({ median }) => median.newestRead !== null);

/** Returns a function that prices changes of `own`. */
export function pricesFor(own: Evaluated): (changed: Evaluated) => Price {
  const before = weaknessesOf(own.plan);
  return (changed) => {
    const { plan } = changed;
    const after = weaknessesOf(plan);
    const findings = after.findings.filter(({ rule }) => !before.findings.some((old) => old.rule === rule));
    const isStale = readsNewest(own) && !readsNewest(changed);
    /** The smallest kind of failure that has this effect only after the change. */
    const newIn = (effect: 'allCopies' | 'writes' | 'reads' | 'loss'): Domain | undefined =>
      domains.find((domain) => before[effect][domain].length === 0 && after[effect][domain].length > 0);
    const sentence = (start: string, places: string | null): string[] => (places === null ? [] : [`${start} with ${places}`]);
    return {
      items: [
        ...sentence('acknowledged writes can then be lost', newPlaces(plan, [before.loss], after.loss)),
        ...(newIn('allCopies') === undefined ? [] : [`all data is then in one ${newIn('allCopies')}`]),
        ...sentence('writes then stop', newPlaces(plan, [before.writes], after.writes)),
        ...sentence('reads then stop', newPlaces(plan, [before.reads, after.writes], after.reads)),
        ...(isStale ? ['no read is then sure to have the newest value'] : []),
        ...(liarsOf(plan) < liarsOf(own.plan) ? [`${liarsOf(plan)} of the nodes may then lie, not ${liarsOf(own.plan)}`] : []),
        ...findings.filter(({ rule }) => !STATED.includes(rule.name)).map(({ what }) => what),
        ...longerWaits(own.clients, changed.clients),
        ...moreToOperate(own.plan, plan),
      ],
      weakensGuarantees:
        isStale ||
        [newIn('allCopies'), newIn('writes'), newIn('reads')].includes('node') ||
        liarsOf(plan) < liarsOf(own.plan) ||
        findings.some(({ rule }) => rule.severity === 'error' || rule.name === 'writes-do-not-meet') ||
        (!mayLoseWrites(plan) && newIn('loss') !== undefined),
    };
  };
}
