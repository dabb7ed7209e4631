/** A saved run refers to its servers by their numbers, so it cannot be repeated with other ones. */
import { LightconeError } from '../../../base/core/index.ts';
import type { Plan, Subject } from '../../../simulator/index.ts';
import { MIGRATION_NODE } from '../run/rollout/settings.ts';

const listed = (names: readonly string[]): string => names.join(', ') || 'none';

/** Throws LC_USAGE. `path` is the file of the saved run. */
export function checkSavedServers(
  path: string,
  { backends = [], seed }: Pick<Plan, 'backends' | 'seed'>,
  { backends: defined = [] }: Pick<Subject, 'backends'>,
): void {
  // A rollout adds this node to those of the definition.
  const saved = backends.filter((name) => name !== MIGRATION_NODE);
  if (listed(saved.toSorted()) === listed(defined.toSorted())) return;
  const what = `${path} was saved with other servers (${listed(saved)}) than the definition has now (${listed(defined)})`;
  const advice = `restore its \`databases\`, \`replicas\` and \`hosts\`, or simulate it anew, for example with --seed ${seed}`;
  throw new LightconeError('LC_USAGE', `${what}: ${advice}`, { path });
}
