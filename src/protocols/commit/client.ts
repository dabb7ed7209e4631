/**
 * A client of atomic commitment, for a store with copies of each key at several sites. One transaction writes all copies,
 * and a read uses one. The client asks one coordinator per write, in an exactly-once session, and repeats the request
 * only there: another coordinator would start a second transaction. After an abort it waits, longer each time, and starts
 * a new transaction. Without the wait, conflicting transactions could abort each other forever.
 */
import type { NodeId, Value } from '../../base/core/index.ts';
import { type Asking, type ClientRule, clientTimers, type RetryConfig, RetryingClient, uniqueId } from '../../base/ordering/index.ts';

export interface CommitClientConfig extends RetryConfig {
  /** The number of copies of each key. 0: one at every site. */
  readonly copies: number;
  /** The number of sites that take part in each write without a copy of its key. They are read-only participants. */
  readonly readers: number;
  /** The time before the next attempt after a refusal. */
  readonly backoffUs: number;
}

const MOST_DOUBLINGS = 5;
export const commitClientTimers: readonly string[] = clientTimers;

interface Memory {
  /** By coordinator. */
  sessions: { readonly [coordinator: NodeId]: number };
  /** The coordinator of the present write. */
  coordinator: NodeId;
  /** The coordinator that has not answered since it was asked. It is probably down, so the next write asks another. 0: none. */
  silent: NodeId;
  aborts: number;
}

/** Returns the sites that hold a copy of key number `key`. */
export function sitesOf(key: number, servers: readonly NodeId[], copies: number): readonly NodeId[] {
  const count = copies === 0 ? servers.length : Math.min(copies, servers.length);
  return Array.from({ length: count }, (_, i) => servers[(key + i) % servers.length] as NodeId).sort((a, b) => a - b);
}

/** Believes the coordinator of a write, and any copy of what is read. */
export function coordinated(id: NodeId, config: CommitClientConfig): ClientRule<Memory> {
  const { servers, copies, readers, backoffUs, incarnation } = config;
  const changes = ({ sent }: Asking): boolean => fieldOf(sent.op, 'f') === 'transaction';

  const transaction = (op: Value): Value => {
    const key = keyOf(op) as number;
    const writes = [{ key: `k${key}`, value: fieldOf(op, 'value') ?? null }];
    const writers = sitesOf(key, servers, copies);
    const all = copies === 0 ? writers : sitesOf(key, servers, copies + readers);
    return { f: 'transaction', parts: all.map((site) => ({ site, writes: writers.includes(site) ? writes : [] })) };
  };

  return {
    memory: { sessions: {}, coordinator: 0, silent: 0, aborts: 0 },
    refuses: ({ op, mode }) => (keyOf(op) === null || (mode === 'write' && fieldOf(op, 'f') !== 'write') ? 'LC_HISTORY_OPERATION' : null),
    begin({ request }, memory, out) {
      const others = servers.filter((server) => server !== memory.silent);
      const from = others.length > 0 ? others : servers;
      memory.coordinator = from[out.choose(from.length)] as NodeId;
      memory.aborts = 0;
      if (request.mode === 'write') memory.silent = memory.coordinator;
    },
    compose({ op, mode }, { sessions, coordinator }, number) {
      const outside = { id: uniqueId(id, incarnation, number), session: 0, mode };
      if (mode !== 'write') return { ...outside, op: { f: 'read', key: `k${keyOf(op)}` } };
      const session = sessions[coordinator];
      return session === undefined ? { ...outside, op: { f: 'open-session' } } : { id: number, session, op: transaction(op), mode };
    },
    /** A read goes to another copy each time, a transaction to its coordinator. */
    asks({ request: { op, mode } }, { coordinator }, out) {
      if (mode === 'write') return [coordinator];
      const sites = sitesOf(keyOf(op) as number, servers, copies);
      return [sites[out.choose(sites.length)] as NodeId];
    },
    changes,
    answered(asking, memory, { reply }, out) {
      const { mode } = asking.request;
      const { sessions, coordinator } = memory;
      if (mode === 'write') memory.silent = 0;
      if (reply.outcome === 'ok') {
        if (mode !== 'write' || reply.value === 'commit') return { believe: reply };
        if (changes(asking)) {
          asking.uncertain = false;
          asking.refusal = 'LC_ABORTED';
          memory.aborts = Math.min(memory.aborts + 1, MOST_DOUBLINGS);
          return { pauseUs: backoffUs * (1 + out.choose(1 << memory.aborts)), next: 'compose' };
        }
        memory.sessions = { ...sessions, [coordinator]: reply.value as number };
        return 'compose';
      }
      if (reply.code === 'LC_SESSION_UNKNOWN') {
        const { [coordinator]: _lost, ...others } = sessions;
        memory.sessions = others;
      }
      if (reply.outcome === 'info' || reply.code === 'LC_HISTORY_OPERATION') return { believe: reply };
      asking.uncertain ||= changes(asking);
      asking.refusal = reply.code ?? 'LC_TIMEOUT';
      return { pauseUs: backoffUs };
    },
  };
}

export class CommitClient extends RetryingClient<CommitClientConfig, Memory> {
  constructor(id: NodeId, config: CommitClientConfig, rule: ClientRule<Memory> = coordinated(id, config)) {
    super(id, config, rule);
  }
}

function fieldOf(op: Value, name: string): Value | undefined {
  return op !== null && typeof op === 'object' && !Array.isArray(op) && !(op instanceof Uint8Array)
    ? (op as { readonly [name: string]: Value })[name]
    : undefined;
}

/** Key of an operation `{ f, key, value }`: a whole number, or null. */
function keyOf(op: Value): number | null {
  const key = fieldOf(op, 'key');
  return typeof key === 'number' && Number.isSafeInteger(key) && key >= 0 ? key : null;
}
