/** What is left of a Redis server's view if it refuses `INFO`: its role, offset and link, from `ROLE`. */
import { nodeAt, type RedisReply } from '../../../../clusters/adapters/index.ts';
import type { AccessProblem, Answer, Link } from '../../polling/view.ts';

/** `ROLE` calls a link connected until `repl-timeout`, so that is no proof that the other end runs. */
const LINK_IDLE_MS = 60_000;

/** `master OFFSET REPLICAS`, or `slave HOST PORT STATE OFFSET`. Null: the reply is neither. */
export function roleView(node: string, reply: RedisReply, access: AccessProblem): Answer | null {
  const [role, ...values] = Array.isArray(reply) ? reply.map(String) : [];
  const common = {
    node,
    cluster: '',
    instance: node,
    epoch: null,
    heldBack: null,
    access: [access],
    unknown: ['instance', 'history', 'committed'],
  } as const;
  if (role === 'master') {
    const commit = { can: 'unknown', reason: access.problem, mayBeFenced: true } as const;
    return { ...common, role: 'primary', position: Number(values[0]), receives: true, commit };
  }
  if (role !== 'slave') return null;
  const [host, port, state, offset] = values;
  const server = nodeAt(host, port);
  const follows: Link =
    state === 'connected'
      ? { server, state: 'live', idleMs: LINK_IDLE_MS }
      : { server, state: 'down', reason: 'has no link to its source' };
  return { ...common, role: 'standby', position: Math.max(0, Number(offset)), receives: follows.state === 'live', follows };
}
