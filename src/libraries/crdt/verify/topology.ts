/** Which replicas are connected. Outside a mesh, a change reaches most replicas only if others forward it. */
import type { NodeId } from '../../../base/core/index.ts';

export const topologies = ['mesh', 'star', 'line', 'ring'] as const;
export type Topology = (typeof topologies)[number];

/** `nodes` are all replicas, ascending. The first one is the centre of a star. */
export function neighboursOf(topology: Topology, id: NodeId, nodes: readonly NodeId[]): readonly NodeId[] {
  const own = nodes.indexOf(id);
  return nodes.filter((_, other) => {
    const distance = Math.abs(own - other);
    if (distance === 0) return false;
    if (topology === 'mesh') return true;
    if (topology === 'star') return own === 0 || other === 0;
    return distance === 1 || (topology === 'ring' && distance === nodes.length - 1);
  });
}
