/**
 * A client of the chain. It sends its payment to one node and waits until that node confirms it. If that takes too long,
 * it sends the same payment to another node. The transaction is the same at every node, so nothing is paid twice. `fail`:
 * another payment of the same coin was confirmed. `info`: no node gave a result.
 */
import type { NodeId } from '../../base/core/index.ts';
import { type ClientRule, clientTimers, type RetryConfig, RetryingClient } from '../../base/ordering/index.ts';

export type ChainClientConfig = RetryConfig;

export const chainClientTimers: readonly string[] = clientTimers;

interface Memory {
  /** The node that was asked last. */
  server: NodeId;
}

/** Believes the first node that knows how the payment ended. */
export function anyNode({ servers, incarnation }: ChainClientConfig): ClientRule<Memory> {
  return {
    memory: { server: 0 },
    compose: (request, _memory, number) => ({ ...request, id: number, session: incarnation }),
    /** Another node than the last one, if there is one. */
    asks(_asking, memory, out) {
      const others = servers.filter((server) => server !== memory.server);
      const from = others.length === 0 ? servers : others;
      memory.server = from[out.choose(from.length)] as NodeId;
      return [memory.server];
    },
    changes: () => true,
    answered: (_asking, _memory, { reply }) => ({ believe: reply }),
  };
}

export class ChainClient extends RetryingClient<ChainClientConfig, Memory> {
  constructor(id: NodeId, config: ChainClientConfig, rule: ClientRule<Memory> = anyNode(config)) {
    super(id, config, rule);
  }
}
