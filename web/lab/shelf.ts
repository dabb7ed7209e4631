/** The protocols of the lab, in the order of its menu. Each is loaded when it is first chosen. */
import type { Shelf } from './model/sharing.ts';

export const builtIn: Shelf = {
  raft: { title: 'Raft', load: () => import('./protocols/raft.ts') },
  paxos: { title: 'Multi-Paxos', load: () => import('./protocols/paxos.ts') },
  pbft: { title: 'PBFT', load: () => import('./protocols/pbft.ts') },
  tendermint: { title: 'Tendermint', load: () => import('./protocols/tendermint.ts') },
  '2pc': { title: 'Two-phase commit', load: () => import('./protocols/two-phase-commit.ts') },
  generals: { title: 'Byzantine generals', load: () => import('./protocols/generals.ts') },
  quorum: { title: 'Quorum store', load: () => import('./protocols/quorum.ts') },
  gossip: { title: 'Gossip', load: () => import('./protocols/gossip.ts') },
  'causal-broadcast': { title: 'Causal broadcast', load: () => import('./protocols/causal-broadcast.ts') },
  cart: { title: 'Shopping cart', load: () => import('./protocols/cart.ts') },
  nakamoto: { title: 'Proof of work', load: () => import('./protocols/proof-of-work.ts') },
};
