/**
 * The client of a service whose servers do not lie. One answer is enough. It asks one server after another, and follows
 * the hints of servers that know the leader. Its exactly-once session makes retries safe.
 */
import type { NodeId, Request } from '../core/index.ts';
import { openSession } from './replica.ts';
import { type Asking, type ClientRule, type RetryConfig, RetryingClient } from './retrying-client.ts';

export interface ClientConfig extends RetryConfig {
  /** The time for one attempt. Then the client asks the next server. */
  readonly attemptUs: number;
  /**
   * Attempts at one server before the client asks another, if there is no answer. The default is 1. Each further attempt
   * waits twice as long as the one before, so that retries do not overload the server.
   */
  readonly triesEach?: number;
  /** The waiting time after a refusal that names no leader. */
  readonly backoffUs: number;
  /**
   * True if the network may deliver a request twice. A refused copy then proves nothing about the other copies, so the
   * outcome of a write that was sent is `info`.
   */
  readonly duplicates: boolean;
}

interface Memory {
  /** 0 until opened. */
  session: number;
  /** The index of the server that is asked. */
  server: number;
  /** Whose turn it is. If `server` is another one, the server whose turn it is took that one for the leader, or named one that did. */
  turn: number;
  /** Hints followed in this turn. */
  hops: number;
}

/** The id of a request outside a session: no other request of any client has it. */
export function uniqueId(client: NodeId, incarnation: number, number: number): number {
  return (client * 1024 + incarnation) * 1048576 + number;
}

/** The request that opens an exactly-once session. */
export function opening(client: NodeId, incarnation: number, number: number): Request {
  return { session: 0, id: uniqueId(client, incarnation, number), op: openSession, mode: 'write' };
}

const elsewhere: ReadonlySet<string | undefined> = new Set(['LC_NOT_LEADER', 'LC_NO_LEADER', 'LC_OVERLOADED']);

/** A client rule that accepts the first answer or final refusal of a server. */
export function oneAnswer(id: NodeId, config: ClientConfig): ClientRule<Memory> {
  const { servers, triesEach = 1, backoffUs, duplicates, incarnation } = config;
  const turnTo = (memory: Memory, server: number): void => {
    memory.turn = server;
    memory.server = server;
    memory.hops = 0;
  };
  const changes = ({ sent: { op, mode } }: Asking): boolean => op !== openSession && (mode === 'write' || mode === 'admin');
  return {
    memory: { session: 0, server: 0, turn: 0, hops: 0 },
    start: (memory, out) => turnTo(memory, out.choose(servers.length)),
    compose: (request, { session }, number) =>
      session !== 0 || request.mode === 'stale' ? { ...request, session, id: number } : opening(id, incarnation, number),
    asks: (_asking, { server }) => [servers[server] as NodeId],
    doublings: triesEach === 1 ? 0 : 6,
    changes,
    answered(asking, memory, { reply }) {
      if (reply.outcome === 'ok') {
        turnTo(memory, memory.server);
        if (asking.sent.op !== openSession) return { believe: reply };
        memory.session = reply.value as number;
        return 'compose';
      }
      if (reply.code === 'LC_STATE_MACHINE') return { believe: reply };
      if (duplicates && changes(asking)) asking.uncertain = true;
      if (reply.code === 'LC_SESSION_UNKNOWN') {
        memory.session = 0;
        // Whether an earlier attempt was applied can no longer be known.
        return asking.uncertain ? { believe: { outcome: 'info', code: reply.code } } : 'compose';
      }
      if (reply.outcome === 'info') asking.uncertain ||= changes(asking);
      else if (!elsewhere.has(reply.code)) return { believe: asking.uncertain ? { ...reply, outcome: 'info' } : reply };
      const leader = servers.indexOf(reply.leader ?? 0);
      // Servers that are cut off name those that led long ago, or each other.
      if (leader >= 0 && leader !== memory.server && memory.hops < servers.length) {
        memory.hops++;
        memory.server = leader;
        return 'repeat';
      }
      asking.refusal = reply.code ?? 'LC_TIMEOUT';
      return { pauseUs: backoffUs };
    },
    late({ awaiting, tries }, memory) {
      if (!awaiting || tries >= triesEach) turnTo(memory, (memory.turn + 1) % servers.length);
      return 'repeat';
    },
    gaveUp({ awaiting }, memory) {
      if (awaiting) turnTo(memory, (memory.turn + 1) % servers.length);
    },
  };
}

export class Client extends RetryingClient<ClientConfig, Memory> {
  constructor(id: NodeId, config: ClientConfig, rule: ClientRule<Memory> = oneAnswer(id, config)) {
    super(id, config, rule);
  }
}
