/** When to alert. The same rules are judged by the watch itself and written for Prometheus. */

import type { State } from '../graph/state.ts';
import type { Measure, Observation, TroubleKind } from '../polling/observation.ts';
import type { Severity } from './alert.ts';

/** A page for the operator on call. Each part is one or two sentences. */
export interface Runbook {
  readonly meaning: string;
  readonly impact: string;
  readonly diagnosis: string;
  readonly remedy: string;
}

/** A measure beyond a limit. The labels are those that the measure must have. */
export interface Threshold {
  readonly measure: string;
  readonly labels?: { readonly [label: string]: string };
  readonly over?: number;
  readonly below?: number;
}

export type Condition = { readonly trouble: TroubleKind } | { readonly state: State } | Threshold;

export interface AlertRule {
  /** The name, in lower case with dashes: `split-brain`. */
  readonly name: string;
  readonly when: Condition;
  /** How long the condition must hold without a break. */
  readonly forMs: number;
  /** The severity of the alert. A trouble has its own. */
  readonly severity: Severity;
  /** Without one, `link` leads to a page elsewhere. */
  readonly runbook?: Runbook;
  readonly link?: string;
}

/** Where a rule applies at the moment. */
export interface Match {
  readonly labels: { readonly [label: string]: string };
  readonly severity: Severity;
  readonly sentence: string;
  readonly evidence: readonly string[];
  readonly sinceMs: number;
}

function beyond({ over, below }: Threshold, value: number): string | null {
  if (over !== undefined && value > over) return `above ${over}`;
  return below !== undefined && value < below ? `below ${below}` : null;
}

function thresholdMatches(threshold: Threshold, severity: Severity, { atMs, cluster }: Observation, measures: readonly Measure[]): Match[] {
  const wanted = Object.entries(threshold.labels ?? {});
  const own = measures.filter(({ name }) => name === threshold.measure);
  return own.flatMap(({ name, labels, value }) => {
    if (wanted.some(([label, text]) => ({ cluster, ...labels })[label] !== text)) return [];
    const how = beyond(threshold, value);
    if (how === null) return [];
    const whose = Object.values(labels).length === 0 ? '' : ` (${Object.values(labels).join(', ')})`;
    const sentence = `${name}${whose} is ${Number(value.toPrecision(3))}, ${how}.`;
    return [{ labels, severity, sentence, evidence: [], sinceMs: atMs }];
  });
}

/** `measures`: everything that the observation says in numbers (`measuresOf`). */
export function matches({ when, severity }: AlertRule, observation: Observation, measures: readonly Measure[]): readonly Match[] {
  const { finding, troubles, atMs } = observation;
  if ('trouble' in when)
    return troubles
      .filter(({ kind }) => kind === when.trouble)
      .map(({ nodes, severity: own, sentence, evidence, sinceMs }) => ({
        sentence,
        evidence,
        sinceMs,
        severity: own,
        labels: nodes.length === 0 ? {} : { nodes: nodes.join(',') },
      }));
  if ('measure' in when) return thresholdMatches(when, severity, observation, measures);
  return finding.state === when.state ? [{ labels: {}, severity, sentence: finding.sentence, evidence: [], sinceMs: atMs }] : [];
}
