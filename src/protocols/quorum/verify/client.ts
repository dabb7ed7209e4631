/**
 * A client of the store. Before it writes a key, it reads it, and sends back the context of that read. It chooses a level for
 * each request, and with `anyCopies` the number of copies.
 */
import type { NodeId, Value } from '../../../base/core/index.ts';
import { type ClientConfig, type ClientRule, RetryingClient } from '../../../base/ordering/index.ts';
import { type AnyNode, oneServer } from '../../../simulator/index.ts';
import type { QuorumValues } from '../index.ts';

interface Memory {
  server: number;
  chosen: { readonly level?: Value; readonly copies?: number };
  /** What the key of the request had, once that is known. */
  read: QuorumValues | null;
}

export function quorumClient(id: NodeId, config: ClientConfig, levels: readonly Value[], anyCopies: boolean): AnyNode {
  const one = oneServer(id, config);
  const rule: ClientRule<Memory> = {
    ...one,
    memory: { ...one.memory, chosen: {}, read: null },
    begin(_asking, memory, out) {
      const level = levels[out.choose(levels.length)] as Value;
      memory.chosen = anyCopies ? { level, copies: 1 + out.choose(config.servers.length) } : { level };
      memory.read = null;
    },
    compose(request, memory, number) {
      const { chosen, read } = memory;
      const op = { ...(request.op as { readonly key: number }), ...chosen };
      if (request.mode !== 'write') return one.compose({ ...request, op }, memory, number);
      if (read === null)
        return one.compose({ ...request, op: { f: 'read', key: op.key, ...chosen }, mode: 'linearizable' }, memory, number);
      return one.compose({ ...request, op: { ...op, context: read.context, seen: read.values } }, memory, number);
    },
    answered(asking, memory, input, out) {
      const { request, sent } = asking;
      if (input.reply.outcome !== 'ok' || request.mode === sent.mode) return one.answered(asking, memory, input, out);
      memory.read = input.reply.value as unknown as QuorumValues;
      return 'compose';
    },
  };
  return new RetryingClient(id, config, rule) as unknown as AnyNode;
}
