/** Finds rules that `lightcone watch` could never fire. A service's own monitor may have further measures, and is not checked. */
import { nearest } from '../../../base/core/index.ts';
import { Validator } from '../../../verdicts/scenario/index.ts';
import { states } from '../graph/state.ts';
import { measureNames, PREFIX } from '../http/metrics.ts';
import type { WatchConfiguration } from './parse.ts';

const OF_CANARY = /^(canary_|stale_reads|session_|judged_|late_|error_budget|write_seconds|visible_seconds)/;
const OF_NODE = /^(server_|stale|session_|canary_(staleness|versions|reads|writes))/;
const AT_MOST_ONE = /^(state|trouble|server_up|server_leads|canary_linearizable)$/;
const LABELS = ['cluster', 'state', 'quantile', 'outcome', 'guarantee', 'window', 'result', 'kind', 'severity', 'nodes'];

/** Throws LC_WATCH. */
export function withLiveRules(configuration: WatchConfiguration, source: string): WatchConfiguration {
  const { alerts, clusters } = configuration;
  const validator = new Validator(source, 'LC_WATCH', 'the configuration');
  const values = new Map<string, readonly string[]>().set('state', states).set('quantile', ['0.5', '0.99']);
  for (const { name, when } of alerts?.rules ?? []) {
    if (!('measure' in when)) continue;
    const { measure, labels = {}, over, below = 0 } = when;
    const refuse = (why: string): never => validator.refuse(`alerts.rules.${name}`, `can never fire: ${why}`, undefined);
    const meant = nearest(measure.replace(PREFIX, ''), measureNames) ?? `a name from /metrics, without ${PREFIX}`;
    if (!measureNames.includes(measure)) refuse(`there is no measure "${measure}"; write ${meant}`);
    if (OF_CANARY.test(measure) && clusters.every(({ canary }) => canary === null)) refuse(`${measure} needs a canary`);
    for (const [label, value] of Object.entries(labels)) {
      if (label === 'node' ? !OF_NODE.test(measure) : !LABELS.includes(label)) refuse(`${measure} has no label "${label}"`);
      const known = label === 'cluster' ? clusters.map((cluster) => cluster.name) : values.get(label);
      if (known?.includes(value) === false) refuse(`the ${label} "${value}" is not one of ${known.join(', ')}`);
    }
    if (below <= 0 && over === undefined) refuse(`${measure} is never below ${below}`);
    if (below <= 0 && Number(over) >= 1 && AT_MOST_ONE.test(measure)) refuse(`${measure} is never above ${over}`);
  }
  return configuration;
}
