/** Looks up a node by the name that a scenario gives. */
import { LightconeError } from '../../base/core/index.ts';

/** Returns what a started cluster keeps for `node`. Throws LC_SCENARIO_NODE if it has no such node. */
export function knownNode<T>(system: string, byNode: ReadonlyMap<string, T>, node: string): T {
  const known = byNode.get(node);
  if (known === undefined) throw new LightconeError('LC_SCENARIO_NODE', `${system} has no node ${JSON.stringify(node)}`, { node });
  return known;
}
