import { expect, it } from 'vitest';
import { checklistOf } from '../src/production/plan/index.ts';
import { everyday, realSystems } from './course/connections.ts';
import { entries, sections } from './course/contents.ts';
import { checklist } from './course/readings/checklist.ts';
import { bank, cart, election } from './course/readings/code-exercises.ts';
import { emergency } from './course/readings/emergency.ts';
import { groupGames } from './course/readings/group-games.ts';
import { goals, reflections } from './course/syllabus.ts';
import { allLessons } from './testing-lessons.ts';

const ids = entries.map(({ id }) => id);

it('every page has an outcome, and builds only on pages before it', () => {
  expect(Object.keys(goals)).toEqual(ids);
  for (const [i, id] of ids.entries())
    expect(
      goals[id]?.needs.filter((need) => !ids.slice(0, i).includes(need)),
      id,
    ).toEqual([]);
});

it('every part has a prompt to reflect', () => {
  expect(Object.keys(reflections)).toEqual(sections.map(({ title }) => title));
});

it('pictures, real systems and instructions name lessons that exist', () => {
  const linked = [cart, election, bank, checklist, emergency, groupGames].flatMap(({ parts }) =>
    parts.flatMap(({ lessons = [] }) => lessons),
  );
  const named = [...Object.keys(everyday), ...Object.keys(realSystems), ...linked];
  expect(named.filter((name) => !allLessons.some(({ id }) => id === name))).toEqual([]);
});

it('the checklist has the points of plan audit', () => {
  const headings = checklist.parts.flatMap(({ points = [] }) => points.map((point) => point.split('**')[1]));
  expect(headings.sort()).toEqual(
    checklistOf([])
      .map(({ point }) => `${point}.`)
      .sort(),
  );
});
