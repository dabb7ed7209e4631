/** Mutants of the normal case: pre-prepare, prepare, commit, execution (OSDI 1999, 4.1 and 4.2). */
import type { NodeId } from '../../../../base/core/index.ts';
import { type Batch, type Digest, Pbft, type PbftMessage, type PbftRequest, type Slot } from '../../index.ts';
import { harmlessPbftMutant, type PbftMutant, pbftMutant } from './mutant.ts';

export const agreementMutants: readonly PbftMutant[] = [
  pbftMutant(
    'prepare-quorum-short',
    'considers a batch prepared with one vote too few: 2f including the pre-prepare',
    'prepared-certificate',
    class extends Pbft {
      protected override isPrepared(slot: Slot): boolean {
        return slot.prepares.count(slot.view, slot.digest) >= this.quorum() - 1;
      }
    },
  ),
  pbftMutant(
    'commit-quorum-weak',
    'considers a batch committed with f + 1 commits',
    'committed-certificate',
    class extends Pbft {
      protected override isCommitted(slot: Slot): boolean {
        return slot.commits.count(slot.view, slot.digest) >= this.weak();
      }
    },
  ),
  pbftMutant(
    'prepares-count-twice',
    'counts a duplicated prepare as one of another replica',
    'prepared-certificate',
    class extends Pbft {
      protected override countPrepare(slot: Slot, from: NodeId, view: number, digest: Digest): boolean {
        if (super.countPrepare(slot, from, view, digest)) return true;
        return slot.prepares.record((this.rankOf(from) + 1) % this.peers.length, view, digest);
      }
    },
  ),
  pbftMutant(
    'commits-count-twice',
    'counts a duplicated commit as one of another replica',
    'committed-certificate',
    class extends Pbft {
      protected override countCommit(slot: Slot, from: NodeId, view: number, digest: Digest): boolean {
        if (super.countCommit(slot, from, view, digest)) return true;
        return slot.commits.record((this.rankOf(from) + 1) % this.peers.length, view, digest);
      }
    },
  ),
  pbftMutant(
    'second-proposal-accepted',
    'accepts a second batch for the same number and view',
    'one-proposal',
    class extends Pbft {
      protected override isFirstProposal(): boolean {
        return true;
      }
    },
  ),
  pbftMutant(
    'any-primary',
    'accepts proposals of replicas that are not the primary',
    'proposed-by-primary, prepared-certificate, unforgeable',
    class extends Pbft {
      protected override mayPropose(): boolean {
        return true;
      }
    },
  ),
  pbftMutant(
    'any-view',
    'accepts proposals of other views than its own',
    'liveness, one-proposal, view-left',
    class extends Pbft {
      protected override inView(message: PbftMessage): boolean {
        return message.view >= 0;
      }
    },
  ),
  pbftMutant(
    'no-watermarks',
    'accepts numbers beyond the high watermark',
    'inside-window',
    class extends Pbft {
      protected override inWindow(seq: number): boolean {
        return seq > this.low;
      }
    },
  ),
  pbftMutant(
    'digest-unchecked',
    'accepts a batch without comparing its digest',
    'digest-of-batch',
    class extends Pbft {
      protected override isBatchOf(): boolean {
        return true;
      }
    },
  ),
  pbftMutant(
    'requests-unchecked',
    'accepts batches of requests that no client made',
    'asked-by-client',
    class extends Pbft {
      protected override isAuthentic(): boolean {
        return true;
      }
    },
  ),
  pbftMutant(
    'relays-believed',
    'trusts a relayed request when one replica vouches for it',
    'asked-by-client',
    class extends Pbft {
      protected override isVouchedRequest(): boolean {
        return true;
      }
    },
  ),
  pbftMutant(
    'executes-out-of-order',
    'executes committed batches out of order',
    'state-machine-safety, executes-in-order',
    class extends Pbft {
      protected override nextToExecute(): Slot | null {
        return this.slotsKnown().find(({ seq, committed }) => seq > this.executed && committed !== null) ?? null;
      }
    },
  ),
  pbftMutant(
    'executes-twice',
    'executes a retried request twice',
    'exactly-once',
    class extends Pbft {
      protected override isFresh(_request: PbftRequest): boolean {
        return true;
      }
    },
  ),
  harmlessPbftMutant(
    'reply-not-repeated',
    'does not repeat its reply to a client that lost it',
    'the client times out and correctly reports an unknown outcome',
    class extends Pbft {
      protected override repeatsReply(): boolean {
        return false;
      }
    },
  ),
  pbftMutant(
    'proposes-beyond-window',
    'proposes beyond the high watermark as primary',
    'inside-window',
    class extends Pbft {
      protected override mayUse(seq: number): boolean {
        return seq > this.low;
      }
    },
  ),
  pbftMutant(
    'empty-batches',
    'proposes empty batches although requests wait',
    'liveness',
    class extends Pbft {
      protected override nextBatch(): Batch {
        const batch = super.nextBatch();
        return batch.slice(1);
      }
    },
  ),
];
