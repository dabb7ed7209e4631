/**
 * A client that carries the token of its last answer to the next region that it asks. A refused request and a read without an
 * answer go to the next region. A write without an answer may have taken effect, so it is not repeated.
 */
import type { NodeId, Value } from '../../../base/core/index.ts';
import { type ClientRule, type RetryConfig, uniqueId } from '../../../base/ordering/index.ts';
import type { Guarantee, SessionToken } from '../index.ts';

interface Memory {
  region: number;
  /** Null: the session begins. */
  token: SessionToken | null;
}

interface Answer {
  readonly value: Value;
  readonly token: SessionToken;
}

const PAUSE_US = 20_000;

export function carrier(
  id: NodeId,
  { servers, incarnation }: RetryConfig,
  guarantees: readonly Guarantee[],
  roams: boolean,
): ClientRule<Memory> {
  const next = (memory: Memory): void => {
    memory.region = (memory.region + 1) % servers.length;
  };
  return {
    memory: { region: 0, token: null },
    begin({ request }, memory) {
      const { draw } = request.op as { readonly draw: number };
      if (roams) memory.region = draw % servers.length;
    },
    compose(request, { token }, number) {
      const { key, value = null } = request.op as { readonly [name: string]: Value };
      const op = { key, value, guarantees, ...(token === null ? {} : { token }) };
      return { ...request, session: id, id: uniqueId(id, incarnation, number), op: op as unknown as Value };
    },
    asks: (_asking, { region }) => [servers[region] as NodeId],
    changes: ({ sent }) => sent.mode === 'write',
    answered(asking, memory, { reply }) {
      if (reply.outcome === 'ok') {
        // A Byzantine region may leave out either field.
        const { value = null, token = memory.token } = (reply.value ?? {}) as Partial<Answer>;
        memory.token = token;
        return { believe: { ...reply, value } };
      }
      asking.refusal = reply.code ?? 'LC_TIMEOUT';
      next(memory);
      return { pauseUs: PAUSE_US };
    },
    late(asking, memory) {
      if (!asking.awaiting) return 'repeat';
      next(memory);
      return asking.sent.mode === 'write' ? { believe: { outcome: 'info', code: 'LC_TIMEOUT' } } : 'repeat';
    },
  };
}
