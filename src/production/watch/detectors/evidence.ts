/** What detectors have in common: how views are shown as evidence, and which servers lead. */
import { takesWrites } from '../graph/graph.ts';
import type { Observation } from '../polling/observation.ts';
import { type Answer, hasAnswered, isUnknown, type View } from '../polling/view.ts';

export const shownView = (view: View): string =>
  hasAnswered(view)
    ? `${view.node} says: ${view.role} in epoch ${view.epoch ?? 'not known'}, at position ${isUnknown(view, 'position') ? 'not known' : view.position}`
    : `${view.node} ${view.silence}`;

export const nodesOf = ({ views }: Observation): readonly string[] => views.map(({ node }) => node);

export { listed } from '../systems/words.ts';

/** The only one that takes itself for the leader and acknowledges writes, as far as it shows that. Quick: whole histories are searched. */
export function leaderIn({ views }: Observation): Answer | undefined {
  let leader: Answer | undefined;
  for (const view of views) {
    if (!hasAnswered(view) || !takesWrites(view)) continue;
    if (leader !== undefined && leader.instance !== view.instance) return undefined;
    leader ??= view;
  }
  return leader;
}

/** The observations at the end of the history for which this holds without a gap. */
export function latestWhere(history: readonly Observation[], holds: (observation: Observation) => boolean): readonly Observation[] {
  const broken = history.findLastIndex((observation) => !holds(observation));
  return history.slice(broken + 1);
}

/** So many looks in a row must agree before silence counts: one answer may be late for many reasons. */
export const SURE_LOOKS = 3;
