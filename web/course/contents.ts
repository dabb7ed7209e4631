/** The map of the course. Each entry is loaded when it is opened. */
import type { Section } from './model/entry.ts';

export const sections: readonly Section[] = [
  {
    title: 'Limits',
    about: 'News takes time, and silence has more than one meaning.',
    entries: [
      {
        id: 'cap',
        topic: 'CAP',
        title: 'Answer, or be right',
        minutes: 3,
        lesson: () => import('./lessons/cap.ts'),
      },
    ],
  },
  {
    title: 'Agreement',
    about: 'How nodes act as one, although each sees only a part.',
    entries: [
      {
        id: 'last-to-know',
        topic: 'Split brain',
        title: 'The leader who was the last to know',
        minutes: 3,
        lesson: () => import('./lessons/last-to-know.ts'),
      },
      {
        id: 'quorums',
        topic: 'Quorums',
        title: 'How many copies must answer?',
        minutes: 5,
        lesson: () => import('./lessons/quorums.ts'),
      },
    ],
  },
];

export const entries = sections.flatMap((section) => section.entries);
