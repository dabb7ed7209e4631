/** Asks ZooKeeper servers for their mode and last transaction (`srvr`), all at the same time. It only reads. */

import { askZooKeeper, type ServerAddress } from '../../../../clusters/adapters/index.ts';
import { type Answer, hasAnswered, type Silence, type View } from '../../polling/view.ts';
import { silenceOf } from '../silence.ts';

/** The upper half of a zxid is the epoch. A standalone server has epoch 0. */
const EPOCH = 2 ** 32;

async function lookAt({ node, ...server }: ServerAddress, timeoutMs: number): Promise<View> {
  const said = await askZooKeeper(server, timeoutMs);
  if (typeof said === 'string') return silenceOf(node, said);
  const { mode, zxid, peer = node } = said;
  if (mode === null) return { node, silence: 'serves no clients: it is looking for a leader' };
  if (mode === 'read-only') return { node, silence: 'is in read-only mode: it has lost contact with the majority' };
  const leads = mode === 'leader' || mode === 'standalone';
  return {
    node,
    cluster: '',
    instance: peer,
    role: leads ? 'primary' : 'standby',
    membership: mode === 'observer' ? 'learner' : 'voter',
    heldBack: null,
    receives: true,
    // A follower says the epoch of its last transaction, which may be older than that of the leader whom it follows.
    epoch: leads ? Math.floor(zxid / EPOCH) : null,
    position: zxid,
    history: { kind: 'consensus' },
    // A server serves only while it is synchronized with a leader, and does not say with which.
    ...(leads ? {} : { follows: { server: null, state: 'live' } }),
  };
}

/** Returns a function that looks at the ensemble, and remembers which servers have answered. */
export function zookeeperCollector(servers: readonly ServerAddress[]): (timeoutMs: number) => Promise<readonly View[]> {
  const known = new Set<string>();
  return async (timeoutMs) => {
    const views = await Promise.all(servers.map((server) => lookAt(server, timeoutMs)));
    const epoch = Math.max(0, ...views.filter(hasAnswered).map((answer) => answer.epoch ?? 0));
    const answer = (view: Answer): Answer => {
      known.add(view.node);
      // A new leader's zxid jumps to the start of its epoch. That of a follower does so only with the next write.
      if (view.role === 'standby') return { ...view, position: Math.max(view.position, epoch * EPOCH) };
      return view.epoch !== null && view.epoch > 0 && view.epoch < epoch ? { ...view, heldBack: 'deposed' } : view;
    };
    // A leader serves only with a majority. A server that has never answered may be an observer, and does not count against that.
    const silence = (view: Silence): Silence => (epoch > 0 && !known.has(view.node) ? { ...view, membership: 'learner' } : view);
    return views.map((view) => (hasAnswered(view) ? answer(view) : silence(view)));
  };
}

/** Returns the view of each server, in the order of the addresses. A server that does not answer within `timeoutMs` is silent. */
export const lookAtZooKeeper = (servers: readonly ServerAddress[], timeoutMs: number): Promise<readonly View[]> =>
  zookeeperCollector(servers)(timeoutMs);
