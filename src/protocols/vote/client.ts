/**
 * A client that asks for a decision through one of the nodes and trusts none of them. An answer counts only if its
 * certificate is valid. If a node gives no useful answer in time, the client asks the next one.
 */
import type { NodeId, Value } from '../../base/core/index.ts';
import { type ClientRule, clientTimers, type RetryConfig, RetryingClient } from '../../base/ordering/index.ts';
import { certificateOf, faultOf } from './certificate.ts';
import type { Electorate } from './config.ts';
import { contentOf, type Question, questionKey, questionOf } from './statement.ts';

export interface VoteClientConfig extends Electorate, RetryConfig {
  /** The nodes, in the order in which the client asks them. */
  readonly servers: readonly NodeId[];
  /** The time for which the client waits for one node. */
  readonly attemptUs: number;
  /** The number of this client's start, from 1. No two starts share a session. */
  readonly incarnation: number;
}

export const voteClientTimers: readonly string[] = clientTimers;

interface Memory {
  /** The index of the node that is asked. */
  server: number;
}

const asked = (op: Value): Question | null => questionOf((op as { readonly question?: never } | null)?.question);

/** Believes the node that shows a valid certificate. */
export function certified(config: VoteClientConfig): ClientRule<Memory> {
  const { servers, incarnation } = config;
  const next = (memory: Memory): 'compose' => {
    memory.server = (memory.server + 1) % servers.length;
    return 'compose';
  };
  return {
    memory: { server: 0 },
    refuses: ({ op }) => (asked(op) === null ? 'LC_USAGE' : null),
    begin(_asking, memory, out) {
      memory.server = out.choose(servers.length);
    },
    // Each attempt has another id, so that an answer belongs to one attempt.
    compose: ({ op }, _memory, number) => ({ id: number, session: incarnation, op, mode: 'write' }),
    asks: (_asking, { server }) => [servers[server] as NodeId],
    changes: () => true,
    answered({ request }, memory, { reply, from }) {
      const { outcome, value } = reply;
      if (from !== servers[memory.server]) return 'wait';
      const certificate = certificateOf((value as { readonly certificate?: unknown } | null | undefined)?.certificate);
      if (outcome !== 'ok' || certificate === null) return next(memory);
      const { question, verdict, votes } = certificate;
      if (questionKey(asked(request.op) as Question) !== questionKey(question)) return next(memory);
      // Everything but the signatures, which take time.
      if (faultOf(certificate, config, () => true) !== null) return next(memory);
      const content = contentOf('vote', certificate, verdict);
      const signed = votes.map(({ voter, signature }) => ({ signer: voter, content, signature }));
      return { believe: { outcome: 'ok', value: { decision: verdict } }, signed };
    },
    late: (_asking, memory) => next(memory),
  };
}

export class VoteClient extends RetryingClient<VoteClientConfig, Memory> {
  constructor(id: NodeId, config: VoteClientConfig, rule: ClientRule<Memory> = certified(config)) {
    super(id, config, rule);
  }
}
