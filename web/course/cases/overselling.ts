/** The case study of overselling. */
import { oversoldShare } from '../../../src/production/plan/index.ts';
import { overselling } from '../../../src/protocols/case-studies/index.ts';
import { figure } from '../../shared/format.ts';
import { defineLesson } from '../model/lesson.ts';
import { calculation, design, recall } from '../model/question.ts';
import shop from './shop.ts';
import { exerciseOf, inPlayground } from './study-lesson.ts';

export default defineLesson({
  exercise: () => exerciseOf(overselling(), inPlayground(shop)),
  atWork: {
    text: 'If you must sell from old data, let the planner estimate how much you oversell, and what that costs:',
    file: {
      name: 'stock.yaml',
      text: `plan: 1
name: shop
protocol: eventual
nodes: { virginia: 1, frankfurt: 1 }
data:
  - name: stock
    kind: stock
    requestsPerSecond: 1000
    popularity: 0.01
    items: 10000
    windowMs: 200
    oversoldItemCost: 25
`,
    },
    command: 'npx lightcone plan stock.yaml',
    prints: 'it is oversold by about 2 items each time it sells out.',
    exitCode: 4,
  },
  questions: [
    recall('fresh-reads', {
      prompt: 'A shop reads the newest stock, and then subtracts one. Why can it still oversell?',
      right: 'Another sale can come between its read and its write',
      wrong: ['The read may come from a replica', 'The clocks of the shops differ', 'It cannot: a consistent read prevents that'],
      why: 'A read is true at one moment. It reserves nothing.',
    }),
    calculation('share', (random) => {
      const window = {
        requestsPerSecond: random.pick([500, 1000, 2000]),
        windowMs: random.pick([200, 500, 1000]),
        popularity: 0.1,
        items: 1000,
      };
      const percent = 100 * oversoldShare(window);
      const unseen = (window.requestsPerSecond * window.windowMs * window.popularity) / 1000;
      return {
        prompt: `A shop gets ${figure(window.requestsPerSecond)} orders a second, and a tenth are for one product with ${figure(window.items)} in stock. Its cache is ${figure(window.windowMs)} ms old. What share of that stock is sold without the cache knowing?`,
        value: percent,
        unit: '%',
        tolerance: 0.05,
        why: `Rate × window × popularity is ${figure(unseen)} unseen sales, of ${figure(window.items)} items.`,
      };
    }),
    design('last-seat', {
      prompt: 'Many web servers sell the seats of one concert. What prevents selling a seat twice?',
      right: 'One write that takes the seat only if it is still free',
      wrong: ['Reading the seat from the primary first', 'A cache with a shorter lifetime', 'A mutex in each web server'],
      why: 'The check and the write must be one step, at the one place that owns the seat.',
    }),
  ],
});
