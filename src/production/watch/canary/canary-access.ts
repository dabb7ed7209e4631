/** How a canary reaches the servers of a cluster. */
import { type CanaryServer, canaryClient, canaryGrant, prepareCanary, type SystemClient } from '../../../clusters/adapters/index.ts';

type Completion = Awaited<ReturnType<SystemClient['invoke']>>;

export interface CanaryAccess {
  client(node: string): SystemClient;
  /** Makes the place for its values, at the server that leads. */
  prepare(node: string): Promise<Completion>;
  /** The statement or setting that the canary lacks, if this error code means that it lacks one. */
  grantFor?(node: string, code: string): string | undefined;
}

export function canaryAccess(
  system: string,
  servers: readonly (CanaryServer & { readonly node: string })[],
  timeoutMs: number,
): CanaryAccess {
  const at = (node: string): CanaryServer => servers.find((server) => server.node === node) as CanaryServer;
  return {
    client: (node) => canaryClient(system, at(node), timeoutMs),
    prepare: (node) => prepareCanary(system, at(node), timeoutMs, servers.length),
    grantFor: (node, code) => canaryGrant(system, at(node), code),
  };
}
