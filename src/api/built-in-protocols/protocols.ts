/** The simulated protocols: one line each. The command line, the comparison page and the tests are made from this list. */
import { replicatedTypes } from '../../libraries/crdt/verify/index.ts';
import { store } from '../../libraries/store/verify/index.ts';
import { bracha, cardElection, generals, highestCard, signedGenerals } from '../../protocols/broadcast/verify/index.ts';
import { causalBroadcast, causalStore } from '../../protocols/causal/verify/index.ts';
import { chain } from '../../protocols/chain/verify/index.ts';
import { paxosCommit, threePhaseCommit, twoPhaseCommit } from '../../protocols/commit/verify/index.ts';
import { antiEntropy, gossip, rumours, swim } from '../../protocols/gossip/verify/index.ts';
import { nakamoto } from '../../protocols/nakamoto/verify/index.ts';
import { paxos } from '../../protocols/paxos/verify/index.ts';
import { pbft } from '../../protocols/pbft/verify/index.ts';
import { abd, quorum } from '../../protocols/quorum/verify/index.ts';
import { raft } from '../../protocols/raft/verify/index.ts';
import { tendermint } from '../../protocols/tendermint/verify/index.ts';
import { vote } from '../../protocols/vote/verify/index.ts';
import type { ProtocolDefinition } from '../../simulator/index.ts';

export const protocols: readonly ProtocolDefinition[] = [
  raft,
  paxos,
  pbft,
  tendermint,
  chain,
  abd,
  quorum,
  twoPhaseCommit,
  threePhaseCommit,
  paxosCommit,
  nakamoto,
  swim,
  gossip,
  rumours,
  antiEntropy,
  generals,
  signedGenerals,
  bracha,
  highestCard,
  cardElection,
  vote,
  causalBroadcast,
  causalStore,
  store,
  ...replicatedTypes,
];
