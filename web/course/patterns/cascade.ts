/** The failure pattern of wrong data that spreads. */
import { cascade } from '../../../src/protocols/case-studies/index.ts';
import { exerciseOf, inPlayground } from '../cases/study-lesson.ts';
import { defineLesson } from '../model/lesson.ts';
import { calculation, design, recall } from '../model/question.ts';
import priceFeed from './price-feed.ts';

export default defineLesson({
  exercise: () => exerciseOf(cascade(), inPlayground(priceFeed)),
  atWork: {
    text: 'An audit of your plan says what would go unnoticed:',
    file: { name: 'prices.yaml', text: 'plan: 1\nname: prices\nnodes: { frankfurt: 3 }\n' },
    command: 'npx lightcone plan audit prices.yaml',
    prints: 'nobody would notice a node that answers differently from the others',
  },
  questions: [
    recall('replicas', {
      prompt: 'Why do more replicas not protect against a wrong value?',
      right: 'They copy it as faithfully as a right one',
      wrong: ['They are too far behind', 'They cannot reach a majority', 'They do protect: the majority outvotes it'],
      why: 'Replication protects against losing a copy. Against a wrong one it takes a check, a boundary or a backup.',
    }),
    calculation('blast-radius', (random) => {
      const [cells, size] = [random.pick([4, 5, 10, 20]), random.pick([3, 6, 8])];
      return {
        prompt: `${cells * size} services are divided into isolated cells of ${size}. At most what share of them can one bad value reach?`,
        value: 100 / cells,
        unit: '%',
        why: `It stays in one of ${cells} cells.`,
      };
    }),
    design('bad-at-source', {
      prompt: 'The publisher itself sends a wrong configuration, with a valid checksum. What limits the damage?',
      right: 'Releasing to one cell first, and going on only while it stays healthy',
      wrong: ['A stronger checksum', 'Faster replication, so that the correction arrives sooner', 'Signing the configuration'],
      why: 'A checksum or signature shows that a value is unchanged, not that it is right.',
    }),
  ],
});
