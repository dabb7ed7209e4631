/**
 * Mutants of everything around Algorithm 1: the write-ahead log, the checks of messages, validators, snapshots, gossip
 * and clients.
 */
import type { NodeId } from '../../../../base/core/index.ts';
import { QuorumClient, type QuorumClientConfig } from '../../../../base/ordering/index.ts';
import { type Block, type ChainState, Tendermint, type TendermintMessage, type TendermintRecord, type ValidatorSet } from '../../index.ts';
import { clientMutant, harmlessMutant, mutant, type TendermintMutant } from './mutant.ts';

export const diskMutants: readonly TendermintMutant[] = [
  mutant(
    'vote-not-in-log',
    'sends votes before they are durable',
    'decision-table, wal-before-send',
    class extends Tendermint {
      protected override mustPersist(record: TendermintRecord): boolean {
        return record.type !== 'signs' && super.mustPersist(record);
      }
    },
  ),
  mutant(
    'polka-not-in-log',
    'does not keep the polka that made its value valid',
    'decision-table, valid-round',
    class extends Tendermint {
      protected override mustPersist(record: TendermintRecord): boolean {
        return record.type !== 'polka' && super.mustPersist(record);
      }
    },
  ),
  mutant(
    'decision-not-in-log',
    'applies a block before the decision is durable',
    'decision-table, decided-durable',
    class extends Tendermint {
      protected override mustPersist(record: TendermintRecord): boolean {
        return record.type !== 'decided' && super.mustPersist(record);
      }
    },
  ),
  mutant(
    'votes-forgotten-on-restart',
    'forgets its votes at a restart',
    'says-once, rounds-grow, lock-kept',
    class extends Tendermint {
      protected override replays(record: TendermintRecord): boolean {
        return record.type !== 'signs' && super.replays(record);
      }
    },
  ),
  mutant(
    'polkas-forgotten-on-restart',
    'forgets at a restart which value is valid',
    'valid-round',
    class extends Tendermint {
      protected override replays(record: TendermintRecord): boolean {
        return record.type !== 'polka' && super.replays(record);
      }
    },
  ),
  mutant(
    'round-forgotten-on-restart',
    'forgets at a restart why it is in its round',
    'round-rule',
    class extends Tendermint {
      protected override replays(record: TendermintRecord): boolean {
        return record.type !== 'round' && super.replays(record);
      }
    },
  ),
  mutant(
    'lock-forgotten-on-restart',
    'forgets at a restart what it is locked on',
    'lock-kept',
    class extends Tendermint {
      protected override restoreLock(): void {}
    },
  ),
  mutant(
    'says-again',
    'votes without looking whether it has voted already',
    'decision-table',
    class extends Tendermint {
      protected override maySay(): boolean {
        return true;
      }
    },
  ),
];

export const beliefMutants: readonly TendermintMutant[] = [
  mutant(
    'signatures-unchecked',
    'trusts votes and proposals without checking their signatures',
    'decision-table, unforgeable',
    class extends Tendermint {
      protected override mustVerify({ type }: TendermintMessage): boolean {
        return type !== 'vote' && type !== 'proposal' && !this.unsigned;
      }
    },
  ),
  mutant(
    'accepts-any-proposer',
    'takes a proposal from a validator that is not the proposer',
    'decision-table, proposer-rule',
    class extends Tendermint {
      protected override isFromProposer(): boolean {
        return true;
      }
    },
  ),
  mutant(
    'accepts-any-block',
    'finds every block valid',
    'decision-table, validity',
    class extends Tendermint {
      protected override isValidBlock(): boolean {
        return true;
      }
    },
  ),
  mutant(
    'accepts-another-chain',
    'does not check which chain state a block extends',
    'decision-table, validity',
    class extends Tendermint {
      protected override extendsChain(): boolean {
        return true;
      }
    },
  ),
  mutant(
    'block-under-any-name',
    'does not check that a block has the id that was signed',
    'decision-table, block-fits',
    class extends Tendermint {
      protected override fitsBlock(): boolean {
        return true;
      }
    },
  ),
  mutant(
    'sync-without-certificate',
    'accepts a decided block from a peer without checking its certificate',
    'decision-table, certificate',
    class extends Tendermint {
      protected override isDecided(): boolean {
        return true;
      }
    },
  ),
  mutant(
    'certificate-of-f-plus-1',
    'accepts a certificate with too few precommits',
    'decision-table, certificate',
    class extends Tendermint {
      protected override certifies(): boolean {
        return true;
      }
    },
  ),
  mutant(
    'snapshot-unproved',
    'installs a snapshot that nothing proves',
    'app-state, state-machine-safety',
    class extends Tendermint {
      protected override provesSnapshot(): boolean {
        return true;
      }
    },
  ),
  mutant(
    'trusts-strangers',
    'trusts a snapshot that only unknown validators have signed',
    'decision-table, app-state',
    class extends Tendermint {
      protected override trusts(): boolean {
        return true;
      }
    },
  ),
  mutant(
    'evidence-unchecked',
    'believes evidence without checking its signatures',
    'decision-table, evidence',
    class extends Tendermint {
      protected override mustVerify({ type }: TendermintMessage): boolean {
        return type !== 'evidence' && !this.unsigned;
      }
    },
  ),
  mutant(
    'punishes-twice',
    'forgets which offences were punished',
    'validity',
    class extends Tendermint {
      protected override isConvicted(): boolean {
        return false;
      }
    },
  ),
  mutant(
    'hoards-rounds',
    'stores every message of later rounds, without a limit',
    'bounded',
    class extends Tendermint {
      protected override makesRoom(): boolean {
        return true;
      }
    },
  ),
];

export const chainMutants: readonly TendermintMutant[] = [
  mutant(
    'change-in-force-at-once',
    'counts on changed powers in the height right after',
    'proposer-rule, validators-in-force',
    class extends Tendermint {
      protected override validatorsAfter(
        chain: ChainState,
        block: Block,
      ): { readonly validators: ValidatorSet; readonly next: ValidatorSet } {
        const { next } = super.validatorsAfter(chain, block);
        return { validators: next, next: this.turnOf(next) };
      }
    },
  ),
  mutant(
    'change-never-in-force',
    'takes no notice of changes of power',
    'validators-in-force',
    class extends Tendermint {
      protected override changeOf(): null {
        return null;
      }
    },
  ),
  mutant(
    'blocks-forgotten-early',
    'deletes blocks that no snapshot covers',
    'convergence, liveness',
    class extends Tendermint {
      protected override mayForget(): boolean {
        return this.blocks.length > this.config.retainedBlocks;
      }
    },
  ),
  harmlessMutant(
    'snapshots-never-proved',
    'makes no block that proves its newest snapshot',
    'blocks are kept until a snapshot that can be proved stands for them, so others catch up by blocks',
    class extends Tendermint {
      protected override needsProof(): boolean {
        return false;
      }
    },
  ),
  mutant(
    'helps-nobody',
    'sends nothing to nodes that are behind',
    'convergence, liveness',
    class extends Tendermint {
      protected override helps(): void {}
    },
  ),
  mutant(
    'gossips-nothing',
    'does not tell peers which votes it has',
    'liveness',
    class extends Tendermint {
      protected override gossip(): void {}
    },
  ),
  clientMutant(
    'client-believes-one',
    'its client believes the first answer',
    'linearizability',
    class extends QuorumClient {
      constructor(id: NodeId, config: QuorumClientConfig) {
        super(id, { ...config, believe: 1 });
      }
    },
  ),
];
