/** The playground's shopping cart with the opposite rule: a removal takes only what its device has seen. */
import { replicatedTypes } from '../../../src/libraries/crdt/verify/index.ts';
import type { ProtocolDefinition } from '../../../src/simulator/index.ts';
import type { LabProtocol } from '../../lab/model/lab-protocol.ts';
import cart from '../../lab/protocols/cart.ts';

export default {
  ...cart,
  definition: replicatedTypes.find(({ name }) => name === 'crdt:cart-add-wins') as ProtocolDefinition,
  hint: 'Every replica answers alone. When they meet again, an addition wins over a concurrent removal.',
} satisfies LabProtocol;
