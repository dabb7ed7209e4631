/** The proof-of-work chain as one value: how it is simulated, explored and tested by mutants. */
import { protocolOf } from '../../../simulator/index.ts';
import { defaultChainSettings } from './chain-settings.ts';
import { chainMutants } from './mutants/chain-mutants.ts';
import { type NakamotoClass, nakamotoSubject } from './nakamoto.ts';
import { nakamotoWorld } from './nakamoto-world.ts';

export const nakamoto = protocolOf<{ readonly node: NakamotoClass }>({
  name: 'nakamoto',
  defaultSettings: defaultChainSettings,
  mutants: chainMutants,
  late: ['any-body', 'any-transaction', 'no-limits', 'any-time', 'any-height', 'from-the-future', 'returns-conflicting', 'any-difficulty'],
  subject: nakamotoSubject,
  explore: { about: 'every try finds a block', nodes: 2, world: (count, { node }) => nakamotoWorld(count, node) },
});
