/**
 * The client of a protocol without exactly-once sessions. It asks one server at a time and follows hints to the leader. It
 * repeats reads, and writes that were refused. A write without an answer may have taken effect, so it is never repeated.
 */
import type { NodeId } from '../../base/core/index.ts';
import { type ClientConfig, type ClientRule, uniqueId } from '../../base/ordering/index.ts';

interface Memory {
  /** The index of the server that is asked. */
  server: number;
}

export function oneServer(id: NodeId, { servers, incarnation, backoffUs, duplicates }: ClientConfig): ClientRule<Memory> {
  const moveOn = (memory: Memory): void => {
    memory.server = (memory.server + 1) % servers.length;
  };
  return {
    memory: { server: 0 },
    start(memory, out) {
      memory.server = out.choose(servers.length);
    },
    compose: (request, _memory, number) => ({ ...request, session: id, id: uniqueId(id, incarnation, number) }),
    asks: (_asking, { server }) => [servers[server] as NodeId],
    changes: ({ sent }) => sent.mode === 'write',
    answered(asking, memory, { reply }) {
      if (reply.outcome !== 'fail') return { believe: reply };
      if (duplicates && asking.sent.mode === 'write') asking.uncertain = true;
      asking.refusal = reply.code ?? 'LC_TIMEOUT';
      const leader = servers.indexOf(reply.leader ?? 0);
      if (leader >= 0 && leader !== memory.server) memory.server = leader;
      else moveOn(memory);
      return { pauseUs: backoffUs };
    },
    late(asking, memory) {
      if (!asking.awaiting) return 'repeat';
      moveOn(memory);
      return asking.sent.mode === 'write' ? { believe: { outcome: 'info', code: 'LC_TIMEOUT' } } : 'repeat';
    },
  };
}
