/** The case study of gossip among 100,000, with the curve of its rounds. */
import { type CurvePicture, discovery } from '../../../src/protocols/case-studies/index.ts';
import { defineLesson } from '../model/lesson.ts';
import { calculation, design, recall } from '../model/question.ts';
import { exerciseOf } from './study-lesson.ts';

export default defineLesson({
  exercise: () =>
    exerciseOf(discovery(), (picture) => ({
      load: async () => ({ default: (await import('./curve-view.tsx')).curveView(picture as CurvePicture) }),
    })),
  atWork: {
    text: 'Try the size and fan-out of your own fleet. Here nobody stops telling, which also reaches all, with many more messages:',
    command: 'npx lightcone gossip spread --members 100000 --fanout 3',
    prints: 'All know after 13 rounds',
  },
  questions: [
    recall('anti-entropy', {
      prompt: 'What does anti-entropy add to gossip?',
      right: 'Members compare their state regularly, so those that were missed catch up',
      wrong: ['A leader that orders the updates', 'An acknowledgement for every message', 'A guarantee that all hear at the same time'],
      why: 'A rumour that is told a limited number of times can die out before everybody has heard it.',
    }),
    calculation('growth', (random) => {
      const [fanout, rounds] = [random.pick([1, 2, 3, 4]), random.pick([3, 4, 5])];
      return {
        prompt: `One member has news. In each round, everybody who knows it tells ${fanout} more. At most how many know it after ${rounds} rounds?`,
        value: (fanout + 1) ** rounds,
        unit: 'members',
        why: `Each round multiplies them by ${fanout + 1}, as long as nobody is told twice.`,
      };
    }),
    design('old-address', {
      prompt: 'Your registry spreads by gossip, and an instance is about to move. How do you avoid failed calls?',
      right: 'Keep the old address working for a while, and let callers retry elsewhere',
      wrong: [
        'Raise the fan-out until the news is instant',
        'Shut down as soon as the first peer has the news',
        'Send the news with a timestamp',
      ],
      why: 'Some callers always hear later than others. Gossip makes that time short, but never zero.',
    }),
  ],
});
