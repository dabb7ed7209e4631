/** Which servers a client asks. */
import type { NodeId } from '../../base/core/index.ts';
import type { Subject } from '../definition/subject.ts';
import type { Plan } from '../plans/plan.ts';
import { nodeName } from '../world/names.ts';

/**
 * The only server of `servers` that client number `index` asks, or null if it asks all. A protocol that tolerates liars
 * promises nothing to a client that hears only a liar, so no client is pinned to one.
 */
export function pinnedServer(
  subject: Subject,
  { workload, faults, nodes, clientsAtServers }: Plan,
  servers: readonly NodeId[],
  index: number,
): NodeId | null {
  const server = servers[index % servers.length];
  if (server === undefined || workload.placement !== 'pinned' || subject.clientsAskAll === true) return null;
  if (subject.survivesLiars === undefined) return server;
  // The faults of a script's future must not change its past, so only the protocol decides: must answers be right despite liars?
  if (clientsAtServers === true) return subject.model === null ? server : null;
  // A target such as `leader` may turn out to be any server.
  const mayLie = faults.some(
    (fault) => fault.fault === 'adversary' && (fault.node === nodeName(server, nodes) || !/^n\d+$/.test(fault.node)),
  );
  return mayLie ? null : server;
}

/** The server beside which a client stands. Every other node is its own home. */
export function homeOf({ nodes, backends = [], clientsAtServers }: Plan, id: NodeId): NodeId {
  return clientsAtServers === true && id > nodes ? ((id - nodes - 1) % (nodes - backends.length)) + 1 : id;
}
