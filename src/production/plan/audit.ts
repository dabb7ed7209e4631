/** Holds a plan to the rules, and says what to do first. */

import { type Rule, rules, type Severity } from './audit-rules.ts';
import type { Plan } from './plan.ts';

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

/** The points of an implementation, from the network to operation, each with the rules that it stands on. */
const checklist: readonly (readonly [point: string, rules: readonly string[]])[] = [
  ['The needs are met', ['needs-not-met']],
  ['Distances are measured', ['round-trips-assumed']],
  ['Quorums meet', ['quorum-has-no-effect', 'quorums-do-not-meet', 'writes-do-not-meet', 'even-number-of-voters', 'too-few-for-liars']],
  ['No single zone stops it', ['majority-in-one-zone', 'all-in-one-zone', 'two-sites-without-witness']],
  ['Each kind of data has its consistency', ['weaker-than-needed']],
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

export const checklistOf = (findings: readonly Finding[]): ChecklistPoint[] =>
  checklist.map(([point, names]) => {
    const missing = findings.filter(({ rule }) => names.includes(rule.name)).map(({ what }) => what);
    return { point, done: missing.length === 0, missing };
  });
