/** Tendermint as one value: how it is simulated, explored, tested by mutants and compared. */
import { agreementCosts } from '../../../base/core/index.ts';
import { comparedTimes, protocolOf, third } from '../../../simulator/index.ts';
import { lateMutants, tendermintMutants } from './mutants/tendermint-mutants.ts';
import { type QuorumClientClass, type TendermintClass, tendermintSubject } from './tendermint.ts';
import { defaultTendermintSettings } from './tendermint-settings.ts';
import { tendermintWorld } from './tendermint-world.ts';

export const tendermint = protocolOf<{ readonly node: TendermintClass; readonly client: QuorumClientClass }>({
  name: 'tendermint',
  validated: true,
  defaultSettings: defaultTendermintSettings,
  mutants: tendermintMutants,
  late: lateMutants,
  subject: tendermintSubject,
  explore: {
    about: 'one height of two rounds, the first validator Byzantine, no commands',
    nodes: 4,
    world: (count, { node }) => tendermintWorld(count, node),
  },
  compared: [
    {
      name: 'Tendermint',
      survives: 'lies of fewer than a third of the power',
      tolerated: third,
      sizes: [4, 5, 7, 10],
      settings: () => ({
        ...defaultTendermintSettings,
        timeoutMs: comparedTimes.timeoutMs,
        deltaMs: 200,
        gossipMs: 500,
        attemptMs: 2 * comparedTimes.timeoutMs,
        giveUpMs: comparedTimes.giveUpMs,
      }),
      ...agreementCosts.tendermint,
      takeOver: true,
    },
  ],
});
