/** Mutants of checkpoints, state transfer, storage and recovery (OSDI 1999, 4.3; TOCS 2002, 5.3), and of the client. */
import { type Check, Pbft, type PbftRecord, pbftDecisions, type Signature, type Slot, type StableProof } from '../../index.ts';
import { type PbftMutant, pbftClientMutant, pbftMutant } from './mutant.ts';

/** A record of this type is never written. */
const neverWritten = (type: PbftRecord['type']) =>
  class extends Pbft {
    protected override mustPersist(record: PbftRecord): boolean {
      return record.type !== type;
    }
  };

/** Messages about a record of this type do not wait for the disk. */
const announcedEarly = (type: PbftRecord['type']) =>
  class extends Pbft {
    protected override mustWaitForStorage(record: PbftRecord): boolean {
      return record.type !== type;
    }
  };

const forgotten = (type: PbftRecord['type']) =>
  class extends Pbft {
    protected override recovers(record: PbftRecord): boolean {
      return record.type !== type;
    }
  };

export const checkpointMutants: readonly PbftMutant[] = [
  pbftMutant(
    'stable-at-weak-quorum',
    'considers a checkpoint stable with f + 1 signatures',
    'stable-certificate',
    class extends Pbft {
      protected override isStable(signatures: readonly Signature[]): boolean {
        return signatures.length >= this.weak();
      }
    },
  ),
  pbftMutant(
    'stable-unsigned',
    'does not check the signatures of a stable checkpoint',
    'stable-certificate',
    class extends Pbft {
      protected override stableChecks(_proof: StableProof): readonly Check[] {
        return [];
      }
    },
  ),
  pbftMutant(
    'stable-unproved',
    'accepts a stable checkpoint without checking or counting its signers',
    'stable-certificate',
    class extends Pbft {
      protected override provesStable(): null {
        return null;
      }
    },
  ),
  pbftMutant(
    'duplicate-voters',
    'counts a replica that is named twice as two',
    'stable-certificate',
    class extends Pbft {
      protected override areDistinct(): boolean {
        return true;
      }
    },
  ),
  pbftMutant(
    'votes-unchecked',
    'trusts the sender name in a vote without checking its signature',
    'committed-certificate, prepared-certificate',
    class extends Pbft {
      protected override voteChecks(): readonly Check[] {
        return [];
      }
    },
  ),
  pbftMutant(
    'state-unchecked',
    'installs a state without comparing its digest',
    'state-machine-safety, restored-state',
    class extends Pbft {
      protected override isStateOf(): boolean {
        return true;
      }
    },
  ),
  pbftMutant(
    'goes-back',
    'installs states that are older than its own',
    'state-machine-safety',
    class extends Pbft {
      protected override isAhead(_proof: StableProof): boolean {
        return true;
      }
    },
  ),
  pbftMutant(
    'one-claim-believed',
    'considers a batch committed when one replica says so',
    'state-machine-safety, committed-certificate',
    class extends Pbft {
      protected override isClaimed(slot: Slot, digest: string): boolean {
        return slot.claims.count(0, digest) >= 1;
      }
    },
  ),
  pbftMutant(
    'any-proof',
    'accepts messages whose proof is wrong',
    'unforgeable, stable-proof',
    class extends Pbft {
      protected override acceptsProof(): boolean {
        return true;
      }
    },
  ),
  pbftMutant(
    'no-checkpoints',
    'never makes a checkpoint, so that its window fills up',
    'liveness',
    class extends Pbft {
      protected override checkpointDue(): boolean {
        return false;
      }
    },
  ),
  pbftMutant(
    'no-state-transfer',
    'never asks for the state that it lacks',
    'liveness, convergence',
    class extends Pbft {
      protected override mustFetchState(): boolean {
        return false;
      }
    },
  ),
];

export const storageMutants: readonly PbftMutant[] = [
  pbftMutant(
    'accepted-not-persisted',
    'votes for a batch without writing the vote to disk',
    'accepted-before-told',
    neverWritten('accepted'),
  ),
  pbftMutant(
    'prepared-not-persisted',
    'says that a batch is prepared without writing that to disk',
    'prepared-before-told',
    neverWritten('prepared'),
  ),
  pbftMutant('view-change-not-persisted', 'leaves a view without writing that to disk', 'left-before-told', neverWritten('viewChange')),
  pbftMutant('checkpoint-not-persisted', 'signs a checkpoint whose state is not on disk', 'taken-before-told', neverWritten('taken')),
  pbftMutant('accepted-told-early', 'votes for a batch before it is on disk', 'accepted-before-told', announcedEarly('accepted')),
  pbftMutant(
    'prepared-told-early',
    'says that a batch is prepared before that is on disk',
    'prepared-before-told',
    announcedEarly('prepared'),
  ),
  pbftMutant('checkpoint-told-early', 'signs a checkpoint before its state is on disk', 'taken-before-told', announcedEarly('taken')),
  pbftMutant(
    'view-change-told-early',
    'tells that it left a view before that is on disk',
    'left-before-told',
    announcedEarly('viewChange'),
  ),
  pbftMutant('accepted-forgotten', 'forgets at a restart what it has voted for', 'accepted-remembered', forgotten('accepted')),
  pbftMutant('prepared-forgotten', 'forgets at a restart what was prepared', 'prepared-remembered', forgotten('prepared')),
  pbftMutant('view-forgotten', 'forgets at a restart which view it left', 'view-remembered', forgotten('viewChange')),
  pbftMutant(
    'new-view-forgotten',
    'forgets at a restart which view it was in',
    'accepted-remembered, view-remembered',
    forgotten('newView'),
  ),
  pbftMutant('stable-forgotten', 'forgets at a restart its stable checkpoint and all with it', 'prepared-remembered', forgotten('stable')),
  pbftMutant(
    'reads-too-early',
    'answers reads after a restart before it has recovered its old state',
    'linearizability',
    class extends Pbft {
      protected override mayAnswerRead(): boolean {
        return true;
      }
    },
  ),
];

export const clientMutants: readonly PbftMutant[] = [
  pbftClientMutant('client-believes-one', 'its client believes the first reply', 'linearizability', { repliesNeeded: () => 1 }),
  pbftClientMutant('client-reads-weak', 'its client believes f + 1 replies to a read that is not ordered', 'linearizability', {
    repliesNeeded: (how, config) => pbftDecisions.repliesNeeded(how === 'read' ? 'stale' : how, config),
  }),
  pbftClientMutant('client-counts-differing', 'its client counts replies without comparing them', 'linearizability', {
    isSameReply: () => true,
  }),
  pbftClientMutant('client-asks-primary-only', 'its client never asks all replicas', 'liveness', { asksAll: () => false }),
];
