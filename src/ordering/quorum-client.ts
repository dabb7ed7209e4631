/**
 * The client of a service with Byzantine servers. It asks all servers and accepts an answer that `believe` of them give
 * (Castro, Liskov 1999, 2.3; Tendermint). It signs its requests, so no server can forge them. Reads are ordered commands
 * too, because the state of a single server proves nothing.
 */
import { equalValues, type NodeId, type Reply, type Value } from '../core/index.ts';
import { opening } from './client.ts';
import { type ClientRule, type RetryConfig, RetryingClient } from './retrying-client.ts';

export interface QuorumClientConfig extends RetryConfig {
  /** The number of equal answers that the client needs: one more than there may be Byzantine servers. */
  readonly believe: number;
  /** The time after which the client asks all servers again. It doubles with each attempt. */
  readonly attemptUs: number;
  /** What is signed for a request; null: nothing is signed and operations travel as they are. */
  readonly content: ((session: number, id: number, op: Value, admin: boolean) => Value) | null;
}

interface Memory {
  /** 0 until opened. */
  session: number;
}

/** Returns whether two answers say the same. */
function isSame(a: Reply, b: Reply): boolean {
  if (a.outcome !== b.outcome) return false;
  return a.outcome === 'ok' ? equalValues(a.value ?? null, b.value ?? null) && a.revision === b.revision : a.code === b.code;
}

/** A client rule that accepts an answer once `believe` servers have given it. */
export function equalAnswers(id: NodeId, { servers, believe, content, incarnation }: QuorumClientConfig): ClientRule<Memory> {
  return {
    memory: { session: 0 },
    compose: ({ op, mode }, { session }, number) =>
      session === 0 ? opening(id, incarnation, number) : { session, id: number, op, mode: mode === 'admin' ? 'admin' : 'write' },
    toSign: ({ sent: { session, id, op, mode } }) =>
      content === null ? null : { content: content(session, id, op, mode === 'admin'), proof: 'signature' },
    withSignature: ({ sent }, signature) => ({ ...sent, op: { client: id, op: sent.op, signature } }),
    asks: () => servers,
    doublings: 4,
    changes: ({ request: { mode }, sent }) => sent.session !== 0 && (mode === 'write' || mode === 'admin'),
    answered(asking, memory, { reply, from }) {
      const { answers, sent, request } = asking;
      // A server that refuses for lack of room may answer later.
      if (!servers.includes(from) || (reply.outcome !== 'ok' && reply.code === 'LC_OVERLOADED')) return 'wait';
      answers.set(from, reply);
      if ([...answers.values()].filter((other) => isSame(reply, other)).length < believe) return 'wait';
      if (sent.session === 0) {
        if (reply.outcome !== 'ok') return { believe: { ...reply, outcome: 'fail' } };
        memory.session = reply.value as number;
        asking.tries = 0;
        return 'compose';
      }
      if (reply.code === 'LC_SESSION_UNKNOWN') memory.session = 0;
      return { believe: request.mode === 'linearizable' || request.mode === 'stale' ? { ...reply, mode: 'linearizable' } : reply };
    },
  };
}

export class QuorumClient extends RetryingClient<QuorumClientConfig, Memory> {
  constructor(id: NodeId, config: QuorumClientConfig, rule: ClientRule<Memory> = equalAnswers(id, config)) {
    super(id, config, rule);
  }
}
