/**
 * The client of a service with Byzantine servers. It asks all servers and accepts an answer that `believe` of them give
 * (Castro, Liskov 1999, 2.3; Tendermint). It signs its requests, so no server can forge them. Reads are ordered commands
 * too, because the state of a single server proves nothing.
 */
import { equalValues, type NodeId, type Reply, type Value } from '../core/index.ts';
import { opening } from './client.ts';
import { boundRules, type ClientRule, type RetryConfig, RetryingClient, refuseOverrides } from './retrying-client.ts';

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

/** Returns the answer with which `count` equal answers are reached, or null. */
function firstConfirmed(answers: ReadonlyMap<NodeId, Reply>, count: number): Reply | null {
  const seen: Reply[] = [];
  for (const reply of answers.values()) {
    seen.push(reply);
    if (seen.filter((other) => isSame(reply, other)).length >= count) return reply;
  }
  return null;
}

/** A client rule that accepts an answer once `believe` servers have given it. */
export function equalAnswers(id: NodeId, config: QuorumClientConfig): ClientRule<Memory> {
  return quorumRule(id, config, (answers) => firstConfirmed(answers, config.believe));
}

function quorumRule(
  id: NodeId,
  { servers, content, incarnation }: QuorumClientConfig,
  believed: (answers: ReadonlyMap<NodeId, Reply>) => Reply | null,
): ClientRule<Memory> {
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
    answered(asking, memory, { reply: newest, from }) {
      const { answers, sent, request } = asking;
      // A server that refuses for lack of room may answer later.
      if (!servers.includes(from) || (newest.outcome !== 'ok' && newest.code === 'LC_OVERLOADED')) return 'wait';
      // Answers stay in the order of their arrival, also when a server answers again.
      answers.delete(from);
      answers.set(from, newest);
      const reply = believed(answers);
      if (reply === null) return 'wait';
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
  /** The default rule is that of `equalAnswers`. */
  constructor(id: NodeId, config: QuorumClientConfig, rule?: ClientRule<Memory>) {
    const given = rule === undefined || boundRules.has(rule) ? null : rule;
    const used = given ?? quorumRule(id, config, (answers) => this.believed(answers));
    super(id, config, used);
    if (given === null) boundRules.add(used);
    else refuseOverrides(new.target, QuorumClient, ['believed'], 'decide in `answered` of the rule');
  }

  /** Returns the answer that enough servers have given, or null. @deprecated Pass a `ClientRule` to the constructor. */
  protected believed(answers: ReadonlyMap<NodeId, Reply>): Reply | null {
    return firstConfirmed(answers, this.config.believe);
  }
}
