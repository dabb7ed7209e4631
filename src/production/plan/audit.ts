/** Holds a plan to the rules, and says what to do first. */

import { type Rule, rules, type Severity } from './audit-rules.ts';
import { leaderPlaces } from './latency.ts';
import type { Plan } from './plan.ts';
import { fatal } from './survival.ts';

export interface Finding {
  readonly rule: Rule;
  readonly what: string;
}

/** Returns the findings about a plan, errors first. */
export const audit = (plan: Plan): Finding[] => {
  const order: readonly Severity[] = ['error', 'warning', 'note'];
  return rules
    .flatMap((rule) => {
      const what = rule.find(plan);
      return what === null ? [] : [{ rule, what }];
    })
    .sort((a, b) => order.indexOf(a.rule.severity) - order.indexOf(b.rule.severity));
};

export interface ChecklistPoint {
  readonly point: string;
  readonly done: boolean;
  /** What is missing; empty if it is done. */
  readonly missing: readonly string[];
}

/** Returns why a checklist point is unproven although the plan breaks none of the point's rules, or false. */
type Gap = (plan: Plan) => string | false;

/** A node that is alone in a known region needs no zone. */
const zonesGap: Gap = (plan) => {
  const { nodes, regions, assumedZones = [] } = plan;
  const isApart = (region: string): boolean => regions.has(region) && nodes.filter((node) => node.region === region).length === 1;
  const open = nodes.filter(({ name, region }) => assumedZones.includes(name) && !isApart(region)).map(({ name }) => name);
  return open.length > 0 ? `no \`zone\` is given for ${open.join(', ')}` : fatal(plan, 'zone').length > 0 && 'losing a zone stops it';
};
const distancesGap: Gap = ({ roundTrips, nodes, clients }) =>
  !roundTrips.some(({ between }) => between.every((region) => clients.has(region) || nodes.some((node) => node.region === region))) &&
  'no `roundTrips` are given for its regions';
const readsGap: Gap = (plan) => leaderPlaces(plan)[0].clients.some(({ median }) => median.newestRead === null) && 'a read may miss a write';

/** The points of an implementation, from the network to operation, each with the rules that it stands on. */
const checklist: readonly (readonly [point: string, rules: readonly string[], gap?: Gap])[] = [
  ['The needs are met', ['needs-not-met'], ({ needs }) => Object.keys(needs).length === 0 && 'the plan has no `needs`'],
  ['Distances are measured', ['round-trips-assumed'], distancesGap],
  [
    'Quorums meet',
    ['quorum-has-no-effect', 'quorums-do-not-meet', 'writes-do-not-meet', 'even-number-of-voters', 'too-few-for-liars'],
    readsGap,
  ],
  ['No single zone stops it', ['majority-in-one-zone', 'all-in-one-zone', 'two-sites-without-witness'], zonesGap],
  ['Each kind of data has its consistency', ['weaker-than-needed'], ({ data }) => data.length === 0 && 'the plan has no `data`'],
  ['Old answers and retries do no harm', ['no-fencing-tokens', 'unsafe-retries', 'unbounded-caches']],
  ['Failures are tested', ['partitions-untested', 'upgrades-untested', 'restores-untested']],
  ['Lag and leaders are watched', ['lag-unwatched', 'leaders-unwatched']],
  [
    'The consensus mechanism outlasts a failure',
    ['no-failover', 'one-node-stops-it', 'acknowledged-writes-at-risk', 'leases-trust-clocks'],
  ],
  ['Conflicts have a resolution strategy', ['conflicts-unresolved', 'last-writer-wins']],
  ['Nodes that answer inconsistently are detected', ['replicas-uncompared']],
];

/** If `plan` is given, a point also stays open when the plan has no evidence for it. */
export const checklistOf = (findings: readonly Finding[], plan?: Plan): ChecklistPoint[] =>
  checklist.map(([point, names, gap]) => {
    const broken = findings.filter(({ rule }) => names.includes(rule.name)).map(({ what }) => what);
    const missing = broken.length > 0 || plan === undefined ? broken : [gap?.(plan) || []].flat();
    return { point, done: missing.length === 0, missing };
  });
