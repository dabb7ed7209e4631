import { expect, it } from 'vitest';
import { Random } from '../../../../base/core/index.ts';
import { Agenda, type Scheduled } from './agenda.ts';

it.each([1, 2, 3])('an agenda gives its events in the order of a stable sort, without losing one to a sweep (seed %i)', (seed) => {
  const random = new Random(seed, 'agenda');
  const agenda = new Agenda();
  const events = Array.from({ length: 5000 }, (_, i) => ({ atUs: random.below(300), run: () => i, isBackground: false }) as Scheduled);
  for (const [i, event] of events.entries()) {
    agenda.add(event);
    if (random.below(3) > 0) (events[random.below(i + 1)] as Scheduled).run = null;
  }
  const taken = [];
  for (; agenda.next !== undefined; agenda.removeNext()) taken.push(agenda.next.run?.());
  const sorted = events.toSorted((a, b) => a.atUs - b.atUs).map(({ run }) => run?.());
  expect(taken.filter((i) => i !== undefined)).toEqual(sorted.filter((i) => i !== undefined));
  expect(taken.length).toBeLessThan(events.length);
});
