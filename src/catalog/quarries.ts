/** Former names of `quarry` of the protocols' definitions. */
import { bracha, cardElection, generals, highestCard, signedGenerals } from '../protocols/broadcast/verify/index.ts';
import { paxosCommit, threePhaseCommit, twoPhaseCommit } from '../protocols/commit/verify/index.ts';
import { nakamoto } from '../protocols/nakamoto/verify/index.ts';
import { paxos } from '../protocols/paxos/verify/index.ts';
import { pbft } from '../protocols/pbft/verify/index.ts';
import { raft } from '../protocols/raft/verify/index.ts';
import { tendermint } from '../protocols/tendermint/verify/index.ts';
import { vote } from '../protocols/vote/verify/index.ts';

/** @deprecated Use `quarry` of the protocol's definition. */
export const brachaQuarry = bracha.quarry;
/** @deprecated Use `quarry` of the protocol's definition. */
export const cardElectionQuarry = cardElection.quarry;
/** @deprecated Use `quarry` of the protocol's definition. */
export const generalsQuarry = generals.quarry;
/** @deprecated Use `quarry` of the protocol's definition. */
export const highestCardQuarry = highestCard.quarry;
/** @deprecated Use `quarry` of the protocol's definition. */
export const signedGeneralsQuarry = signedGenerals.quarry;
/** @deprecated Use `quarry` of the protocol's definition. */
export const commitQuarry = twoPhaseCommit.quarry;
/** @deprecated Use `quarry` of the protocol's definition. */
export const paxosCommitQuarry = paxosCommit.quarry;
/** @deprecated Use `quarry` of the protocol's definition. */
export const threePhaseQuarry = threePhaseCommit.quarry;
/** @deprecated Use `quarry` of the protocol's definition. */
export const nakamotoQuarry = nakamoto.quarry;
/** @deprecated Use `quarry` of the protocol's definition. */
export const paxosQuarry = paxos.quarry;
/** @deprecated Use `quarry` of the protocol's definition. */
export const pbftQuarry = pbft.quarry;
/** @deprecated Use `quarry` of the protocol's definition. */
export const raftQuarry = raft.quarry;
/** @deprecated Use `quarry` of the protocol's definition. */
export const tendermintQuarry = tendermint.quarry;
/** @deprecated Use `quarry` of the protocol's definition. */
export const voteQuarry = vote.quarry;
