/** Former names of `quarry` of the protocols' definitions. */
import { bracha, cardElection, generals, highestCard, signedGenerals } from '../../protocols/broadcast/verify/index.ts';
import {
  type CommitParts,
  type PaxosCommitParts,
  paxosCommit,
  type ThreePhaseParts,
  threePhaseCommit,
  twoPhaseCommit,
} from '../../protocols/commit/verify/index.ts';
import { type NakamotoParts, nakamoto } from '../../protocols/nakamoto/verify/index.ts';
import { type PaxosParts, paxos } from '../../protocols/paxos/verify/index.ts';
import { type PbftParts, pbft } from '../../protocols/pbft/verify/index.ts';
import { type RaftParts, raft } from '../../protocols/raft/verify/index.ts';
import { type TendermintParts, tendermint } from '../../protocols/tendermint/verify/index.ts';
import { type VoteParts, vote } from '../../protocols/vote/verify/index.ts';
import type { Quarry } from '../../simulator/index.ts';

type QuarryOf<Parts> = (mutant?: string | Parts) => Quarry;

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
export const commitQuarry: QuarryOf<CommitParts> = twoPhaseCommit.quarry;
/** @deprecated Use `quarry` of the protocol's definition. */
export const paxosCommitQuarry: QuarryOf<PaxosCommitParts> = paxosCommit.quarry;
/** @deprecated Use `quarry` of the protocol's definition. */
export const threePhaseQuarry: QuarryOf<ThreePhaseParts> = threePhaseCommit.quarry;
/** @deprecated Use `quarry` of the protocol's definition. */
export const nakamotoQuarry: QuarryOf<NakamotoParts> = nakamoto.quarry;
/** @deprecated Use `quarry` of the protocol's definition. */
export const paxosQuarry = paxos.quarry as QuarryOf<PaxosParts>;
/** @deprecated Use `quarry` of the protocol's definition. */
export const pbftQuarry: QuarryOf<PbftParts> = pbft.quarry;
/** @deprecated Use `quarry` of the protocol's definition. */
export const raftQuarry = raft.quarry as QuarryOf<RaftParts>;
/** @deprecated Use `quarry` of the protocol's definition. */
export const tendermintQuarry: QuarryOf<TendermintParts> = tendermint.quarry;
/** @deprecated Use `quarry` of the protocol's definition. */
export const voteQuarry: QuarryOf<VoteParts> = vote.quarry;
