/** PBFT as one value: how it is simulated, explored, tested by mutants and compared. */
import { agreementCosts } from '../../../base/core/index.ts';
import { comparedTimes, protocolOf, third } from '../../../simulator/index.ts';
import { pbftMutants } from './mutants/pbft-mutants.ts';
import { type PbftClass, type PbftClientClass, pbftSubject } from './pbft.ts';
import { defaultPbftSettings } from './pbft-settings.ts';
import { pbftWorld } from './pbft-world.ts';

export const pbft = protocolOf<{ readonly pbft: PbftClass; readonly client: PbftClientClass }>({
  name: 'pbft',
  validated: true,
  defaultSettings: defaultPbftSettings,
  mutants: pbftMutants,
  late: [
    'second-proposal-accepted',
    'any-primary',
    'any-view',
    'digest-unchecked',
    'requests-unchecked',
    'relays-believed',
    'new-view-unchecked',
    'new-view-unsigned',
    'view-change-unsigned',
    'new-view-not-vouched',
    'new-view-from-oldest-checkpoint',
    'stays-behind',
    'follows-to-the-highest',
    'stable-unproved',
    'duplicate-voters',
    'votes-unchecked',
    'state-unchecked',
    'client-reads-weak',
    'old-vouching-stands',
    'vouches-for-what-it-has-not',
    'newest-key-only',
    'keys-unchecked',
    'reads-too-early',
    'new-view-unsupported',
    'endless-patience',
    'no-checkpoints',
    'empty-batches',
    'one-claim-believed',
    'new-view-takes-oldest',
    'begins-twice',
    'null-too-early',
  ],
  subject: pbftSubject,
  explore: {
    about:
      'of four, with a liar: one number in two views; otherwise nobody lies, and what the network loses stays lost: no status messages',
    nodes: 4,
    world: (count, { pbft }) => pbftWorld(count, pbft),
  },
  compared: [
    {
      name: 'PBFT',
      survives: 'lies of fewer than a third',
      tolerated: third,
      sizes: [4, 5, 7, 10],
      settings: () => ({
        ...defaultPbftSettings,
        viewTimeoutMs: comparedTimes.timeoutMs,
        attemptMs: comparedTimes.timeoutMs / 2,
        giveUpMs: comparedTimes.giveUpMs,
      }),
      ...agreementCosts.pbft,
      takeOver: true,
    },
  ],
});
