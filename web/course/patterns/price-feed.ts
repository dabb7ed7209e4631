/** Services that hand a price to each other, for the playground. */
import { priceFeed } from '../../../src/protocols/case-studies/index.ts';
import { labProtocol } from '../../lab/model/lab-protocol.ts';

export default labProtocol(priceFeed, {
  sizes: [4, 6],
  controls: [{ setting: 'cellSize', label: 'Cell size', choices: [0, 1, 2, 3] }],
  usPerPixel: 9000,
  legend: { settled: 'its price', hues: 'a colour each for the right and the wrong price' },
  isLinked: (a, b) => Math.abs(a - b) === 1,
  onlyInLab: true,
  speed: 1,
  captionsByState: true,
  hint: 'Damage the price at any service. With a cell size of 0 there are no boundaries.',
  experiment: { label: 'Damage it at n1', change: () => ({ operations: [{ atMs: 300, node: 'n1', f: 'damage' }] }), atMs: 7500 },
  opening: { nodes: 6, atMs: 0, selected: 1 },
});
