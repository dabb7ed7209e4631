/** The command of `lightcone recover` that `watch` prints for a split brain. `watch` itself never acts. */
import { type Observation, type State, type WatchedSystem, watchedSystems } from '../../production/watch/index.ts';
import { shellWord } from '../../verdicts/report/index.ts';

const STATES: readonly State[] = ['split-brain', 'contradiction', 'diverged'];

/** It only prints a plan. Null: there is nothing that it could recover. The watcher's login is left out, because it would not do. */
export function recoverCommand({ name }: WatchedSystem, { finding, views, graph }: Observation): string | null {
  const { scheme, furtherAddresses = [] } = watchedSystems.find((system) => system.name === name)?.recover ?? {};
  if (scheme === undefined || !STATES.includes(finding.state) || (graph?.shards.length ?? 1) > 1) return null;
  const addresses = views.map(({ node, membership }) => shellWord(`${scheme}${membership === 'monitor' ? '-sentinel' : ''}://${node}`));
  return ['npx lightcone recover', ...addresses, ...furtherAddresses].join(' ');
}

export const recoverHint = (command: string): string => `To see how to end it, run this with an administrator's login: ${command}`;
