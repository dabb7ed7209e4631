/** The pages of the exercises in code, which the learner writes in an editor and grades in a terminal. */
import { bankStages, cartStages, electionStages, type Stage } from '../../../src/protocols/exercises/index.ts';
import type { Reading } from './reading.ts';

const exercise = (name: string, stages: readonly Stage[], lessons: readonly string[], introduction: readonly string[]): Reading => ({
  introduction,
  parts: [
    {
      title: 'Start',
      text: 'In a project that has Lightcone installed, the first command writes a short starter. The second grades it. Edit the file, and grade it again.',
      commands: [`npx lightcone init exercise ${name}`, `npx lightcone simulate ./lightcone/${name}.ts`],
    },
    { title: 'The stages', steps: stages.map(({ title }) => title), lessons },
    {
      title: 'When a stage fails',
      text: 'You get a small run that breaks your code, a hint, and a command that opens the run in the lab. A solution is in the package, under `examples/exercises/solutions`. To cause faults yourself, open your code in the playground:',
      commands: [`npx lightcone lab ./lightcone/${name}.ts`],
    },
  ],
  doneLabel: 'My code passes all stages',
});

export const cart = exercise(
  'cart',
  cartStages,
  ['merge-laws', 'cart'],
  [
    'A customer changes one cart on several devices, also while they are offline. You choose what a cart stores, and write `add`, `remove` and `merge`.',
    'No addition may be lost or counted twice. A removal takes away the units that its device has seen, and no others.',
  ],
);

export const election = exercise(
  'election',
  electionStages,
  ['card-election', 'last-to-know'],
  [
    'Each node has messages, one timer and a small disk. You write what it does when it starts, when its timer runs out, and when a message arrives.',
    'No term may have two leaders, and a leader must have heard from a majority in its term. A connected majority must find a leader within four seconds, and keep it.',
  ],
);

export const bank = exercise(
  'bank',
  bankStages,
  ['bank', 'cqrs', 'overselling'],
  [
    'Two tellers share nothing but an event log. You choose the events, turn deposits, withdrawals and transfers into them, and compute the balance at any past time.',
    'No account may be overdrawn, no transfer may be half done, and a retry must not be booked again.',
  ],
);
