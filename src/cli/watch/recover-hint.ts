/** The command of `lightcone recover` that `watch` prints for a split brain. `watch` itself never acts. */
import type { Observation, State, WatchedSystem } from '../../monitor/index.ts';
import { shellWord } from '../../report/index.ts';

const STATES: readonly State[] = ['split-brain', 'contradiction', 'diverged'];
const SCHEMES: { readonly [system: string]: string } = { postgres: 'postgres', patroni: 'patroni', redis: 'redis', etcd: 'http' };

/** It only prints a plan. Null: there is nothing that it could recover. The watcher's login is left out, because it would not do. */
export function recoverCommand({ name }: WatchedSystem, { finding, views, graph }: Observation): string | null {
  const scheme = SCHEMES[name];
  if (scheme === undefined || !STATES.includes(finding.state) || (graph?.shards.length ?? 1) > 1) return null;
  const addresses = views.map(({ node, membership }) => shellWord(`${scheme}${membership === 'monitor' ? '-sentinel' : ''}://${node}`));
  return ['npx lightcone recover', ...addresses, ...(name === 'patroni' ? ['postgres://EACH_SERVER'] : [])].join(' ');
}

export const recoverHint = (command: string): string => `To see how to end it, run this with an administrator's login: ${command}`;
