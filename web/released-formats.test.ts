/** Links, exports and progress that the lab of release 0343bf1b wrote. The samples are never changed to fit a later version. */
import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { protocols } from '../src/api/built-in-protocols/index.ts';
import { type ProtocolDefinition, parseReplay, simulate } from '../src/simulator/index.ts';
import { entries } from './course/contents.ts';
import { cardsOf } from './course/model/entry.ts';
import { noProgress, readProgressFile } from './course/model/progress.ts';
import { ProgressStore } from './course/model/progress-store.ts';
import { courseShelf } from './course/shelf.ts';
import { fragmentOf, openFile, openFragment } from './lab/model/sharing.ts';

const sample = (name: string): string => readFileSync(new URL(`../test/released/${name}`, import.meta.url), 'utf8');
const links = JSON.parse(sample('lab-1/links.json')) as { readonly [protocol: string]: { fragment: string; hash: string } };

it.each(Object.entries(links))('a link to %s opens the same run', async (_protocol, { fragment, hash }) => {
  const { scene, run } = await openFragment(courseShelf, fragment);
  expect([fragmentOf(scene), run.result.hash]).toEqual([fragment, hash]);
});

it('an export opens in the playground, and repeats in the simulator', async () => {
  const text = sample('lab-1/export.json');
  const saved = JSON.parse(text);
  const { scene, run } = await openFile(courseShelf, new File([text], 'export.json'));
  expect([scene, run.result.hash]).toEqual([saved.lab, saved.hash]);
  const { subject, plan } = parseReplay(saved);
  const protocol = protocols.find(({ name }) => name === subject) as ProtocolDefinition;
  expect(simulate(protocol.subject(), plan).hash).toBe(saved.hash);
});

it('course progress is read whole from the browser and from an export, and its lessons and questions still exist', async () => {
  const text = sample('course-progress-1.json');
  const slots = new Map([['lightcone-course-progress', text]]);
  const { progress, damaged } = new ProgressStore(() => ({
    getItem: (key) => slots.get(key) ?? null,
    setItem: (key, value) => void slots.set(key, value),
    removeItem: (key) => void slots.delete(key),
  }));
  const { done, cards, mastery } = JSON.parse(text);
  expect([progress, damaged]).toEqual([{ done: new Map(Object.entries(done)), cards: new Map(Object.entries(cards)), mastery }, null]);
  expect(await readProgressFile(new File([text], 'progress.json'), noProgress)).toEqual({ progress, damage: null });
  const finished = entries.filter(({ id }) => progress.done.has(id));
  const questions = (await Promise.all(finished.map(cardsOf))).flat().map(({ id }) => id);
  expect(questions).toEqual(expect.arrayContaining([...progress.cards.keys()]));
});
