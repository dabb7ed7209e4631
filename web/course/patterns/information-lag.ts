/** The failure pattern of a replica that lags. */
import { informationLag } from '../../../src/protocols/case-studies/index.ts';
import failover from '../cases/failover.ts';
import { exerciseOf, inPlayground } from '../cases/study-lesson.ts';
import { defineLesson } from '../model/lesson.ts';
import { calculation, design, recall } from '../model/question.ts';

export default defineLesson({
  exercise: () => exerciseOf(informationLag(), inPlayground(failover)),
  atWork: {
    text: 'If Prometheus pages you already, give it the alerts of `watch` as rules:',
    command: 'npx lightcone watch rules',
    prints: 'stale-information',
  },
  questions: [
    recall('healthy', {
      prompt: 'A replica is up and answers in 2 ms. What does that say about the age of its data?',
      right: 'Nothing',
      wrong: ['It is at most 2 ms old', 'It is at most one heartbeat old', 'It has every confirmed write'],
      why: 'A replica that hears nothing answers just as fast. Lag has to be measured against the primary.',
    }),
    calculation('missing', (random) => {
      const [rate, lag] = [random.pick([20, 50, 200, 400]), random.pick([3, 12, 30])];
      return {
        prompt: `A primary confirms ${rate} writes a second. It dies, and a replica that is ${lag} s behind is promoted. How many confirmed writes are lost?`,
        value: rate * lag,
        unit: 'writes',
        why: `The replica lacks everything of the last ${lag} s: ${rate} × ${lag}.`,
      };
    }),
    design('own-writes', {
      prompt: 'Users save their profile, and then see the old one. Reads go to replicas. What fixes that every time?',
      right: 'The read names the position of the user’s last write, and the replica waits for it',
      wrong: ['The page waits one second before it reads', 'More replicas', 'Each user always reads from the same replica'],
      why: 'A fixed wait fails as soon as the lag is longer. Staying with one replica only keeps time from going backwards.',
    }),
  ],
});
