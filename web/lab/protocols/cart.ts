/** The shopping cart, opening with an item that one side of a partition removes while the other adds to it. */
import { replicatedTypes } from '../../../src/libraries/crdt/verify/index.ts';
import type { ProtocolDefinition } from '../../../src/simulator/index.ts';
import { labProtocol } from '../model/lab-protocol.ts';
import { during, split } from '../model/story.ts';

export default labProtocol(replicatedTypes.find(({ name }) => name === 'cart') as ProtocolDefinition, {
  sizes: [2, 3, 4, 5],
  settings: { exchangeMs: 600, pauseMs: 0 },
  operations: () => [
    { label: 'Add milk', f: 'add', key: 'milk' },
    { label: 'Remove milk', f: 'remove', key: 'milk' },
    { label: 'Read', f: 'read' },
  ],
  legend: { settled: 'in the cart' },
  hint: 'Every replica answers alone. When they meet again, a removal wins over a concurrent addition.',
  experiment: { label: 'Let them meet', change: () => ({}), atMs: 5000 },
  opening: {
    nodes: 3,
    faults: during(1100, 2400, split([3], 3)),
    operations: [
      { atMs: 400, node: 'n2', f: 'add', key: 'milk' },
      { atMs: 800, node: 'n1', f: 'add', key: 'eggs' },
      { atMs: 1400, node: 'n3', f: 'add', key: 'milk' },
      { atMs: 2200, node: 'n1', f: 'remove', key: 'milk' },
    ],
    atMs: 2900,
    selected: 3,
  },
});
