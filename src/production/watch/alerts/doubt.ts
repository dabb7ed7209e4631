/** When the absence of a trouble does not show that it is over: the watcher cannot see the servers, or has just been restarted. */

import { STALE_MS } from '../graph/staleness.ts';
import type { Observation } from '../polling/observation.ts';
import { hasAnswered } from '../polling/view.ts';
import type { Alert } from './alert.ts';
import { keepsBurning } from './objective.ts';

/** Every alert of a state fires within this many observations, or within the minute for which an alert is kept. */
const FIRST_OBSERVATIONS = 5;
/** How far detectors look back. */
const HISTORY_MS = 300_000;
const NEED_HISTORY: readonly string[] = ['contradiction', 'spreading-inconsistency', 'prediction-missed'];

/** What a new process has seen of a cluster. */
export interface Seen {
  readonly sinceMs: number;
  readonly observations: number;
}

const nodesOf = ({ labels }: Alert): readonly string[] => (labels.nodes ?? labels.node)?.split(',') ?? [];

/** Whether a problem of the watcher itself, such as a changed password, hides the servers that would show the trouble. */
export function isHidden(alert: Alert, { views }: Observation): boolean {
  if (alert.name === 'watcher-problem' || alert.name === 'server-silent') return false;
  const hidden = views.flatMap((view) => (!hasAnswered(view) && view.cause === 'watcher' ? [view.node] : []));
  if (hidden.length > 0 && hidden.length === views.length) return true;
  const nodes = nodesOf(alert);
  if (!nodes.some((node) => hidden.includes(node))) return false;
  // Other alerts name all servers of a shard, and its primary shows that they are over.
  const primaryAnswers = views.filter(hasAnswered).some(({ role, commit }) => role === 'primary' || commit?.can === 'yes');
  return alert.name === 'split-brain' || nodes.length === 1 || !primaryAnswers;
}

/** Whether a process that took the alert over from an earlier one could not have found its trouble again yet. */
export function isTooEarly(alert: Alert, observation: Observation, { sinceMs, observations }: Seen): boolean {
  const { name, severity, startsMs } = alert;
  const { atMs, views } = observation;
  if (observations < FIRST_OBSERVATIONS) return true;
  // A loss cannot be found a second time, and lasts as long as it would have.
  if (name === 'lost-write') return atMs - startsMs < HISTORY_MS;
  if (NEED_HISTORY.includes(name) || (name === 'agreement-fails' && severity === 'ticket')) return atMs - sinceMs < HISTORY_MS;
  if (name !== 'stale-information') return keepsBurning(alert, observation, atMs - sinceMs);
  const delayMs = views.filter(hasAnswered).find(({ node }) => nodesOf(alert).includes(node))?.delayMs ?? 0;
  return delayMs > 0 && atMs - sinceMs < delayMs + STALE_MS;
}
