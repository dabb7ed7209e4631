/** Names of nodes in plans, traces and reports: servers `n1`, `n2`, ..., clients `c1`, `c2`, ... Backends have names of their own. */
import type { NodeId } from '../../base/core/index.ts';
import type { Plan } from '../plans/plan.ts';

export const nodeName = (id: NodeId, servers: number): string => (id <= servers ? `n${id}` : `c${id - servers}`);

/** The names of all nodes of a run, in the order of their ids. */
export const namesOf = ({
  nodes,
  clients,
  names = [],
  backends = [],
}: Pick<Plan, 'nodes' | 'clients' | 'names' | 'backends'>): readonly string[] =>
  Array.from({ length: nodes + clients }, (_, i) => names[i] ?? backends[i - nodes + backends.length] ?? nodeName(i + 1, nodes));
