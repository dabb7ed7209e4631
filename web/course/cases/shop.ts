/** A stock database and its shops. */
import { shop } from '../../../src/protocols/case-studies/index.ts';
import { labProtocol } from '../../lab/model/lab-protocol.ts';

export default labProtocol(shop, {
  controls: [
    { setting: 'stock', label: 'Stock', choices: [1, 2, 5] },
    { setting: 'check', label: 'Check', choices: ['cache', 'fresh-read', 'conditional-write'] },
  ],
  usPerPixel: 1500,
  legend: {},
  onlyInLab: true,
  hint: 'n1 is the database. Buy at two shops within one round trip.',
  experiment: {
    label: 'Oversell it',
    change: () => ({
      settings: { check: 'fresh-read' },
      operations: [
        { atMs: 300, node: 'n2', f: 'buy' },
        { atMs: 310, node: 'n3', f: 'buy' },
      ],
    }),
    atMs: 800,
  },
});
