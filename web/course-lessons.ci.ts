import { describe, expect, it } from 'vitest';
import { Random } from '../src/base/core/index.ts';
import { byLevel } from '../test/support/level.ts';
import { entries } from './course/contents.ts';
import { cardsOf } from './course/model/entry.ts';
import { type Chosen, initialChoice, isClip, type Lesson, wholeLesson, withinBounds } from './course/model/lesson.ts';
import { spansOf } from './course/model/prose.ts';
import { gradeTyped, tiers, unitOf } from './course/model/question.ts';
import { believedQueue, type Level, levelsUntil, realQueue } from './course/model/queues.ts';
import { type Clip, markedAt, operationOf, stateOf } from './course/model/runs.ts';
import { boardModels } from './course/protocols/notice-board.ts';
import { courseShelf } from './course/shelf.ts';
import { fragmentOf, openFragment } from './lab/model/sharing.ts';
import { figure } from './shared/format.ts';

function allChoices({ knobs = {} }: Lesson): readonly Chosen[] {
  let all: Chosen[] = [{}];
  for (const [name, { choices }] of Object.entries(knobs))
    all = all.flatMap((some) => choices.map((choice) => ({ ...some, [name]: choice })));
  return [...new Map(all.map((chosen) => withinBounds(knobs, chosen)).map((chosen) => [JSON.stringify(chosen), chosen])).values()];
}

/** The texts that show a failed computation or broken markup. */
const garbled = (texts: readonly string[]) =>
  texts.filter((text) => spansOf(text).some((span) => /undefined|NaN|Infinity|\bnull\b|\[object|\*\*|==|`|\{hue/.test(span.text)));

it('the ids of entries are distinct, and fit into an address', () => {
  const ids = [...entries.map(({ id }) => id), 'review', 'mastery'];
  expect(ids.filter((id, i) => ids.indexOf(id) !== i || !/^[a-z0-9-]+$/.test(id))).toEqual([]);
});

describe.each(entries.filter((entry) => 'lesson' in entry))('the lesson $id', (entry) => {
  it('has true facts and one right answer, whatever the learner chooses', async () => {
    const lesson = await wholeLesson((await entry.lesson()).default);
    for (const chosen of allChoices(lesson)) {
      const { facts, options, situation, question, explanation, variants, tables = [] } = lesson.exercise(chosen);
      const where = JSON.stringify(chosen);
      expect(Object.keys(facts).length, where).toBeGreaterThan(1);
      expect(
        Object.keys(facts).filter((claim) => !facts[claim]),
        where,
      ).toEqual([]);
      expect(options.filter(({ right }) => right).length, where).toBe(1);
      for (const names of [options.map(({ label }) => label), variants.map(({ rule }) => rule)])
        expect(new Set(names).size, where).toBe(Math.max(2, names.length));
      for (const clip of variants.map(({ shows }) => shows).filter(isClip))
        expect(markedAt(clip, clip.endUs).length, 'only the wrong answer is marked').toBeLessThanOrEqual(1);
      for (const { moments = [] } of variants) {
        expect(moments, where).toEqual(moments.toSorted((a, b) => a.atUs - b.atUs));
        expect(garbled(moments.map(({ text }) => text)), where).toEqual([]);
      }
      expect(garbled(tables.flatMap(({ rows }) => rows.flat())), where).toEqual([]);
      const cards = variants.flatMap(({ rule, result, detail = '', verdict }) => [rule, result, detail, verdict.text]);
      expect(garbled([...situation, question, ...options.map(({ label }) => label), ...explanation, ...cards]), where).toEqual([]);
    }
  });

  it('hands the playground the very same runs', async () => {
    const lesson = await wholeLesson((await entry.lesson()).default);
    const choices = [initialChoice(lesson), ...allChoices(lesson).slice(byLevel({ test: -1, all: 0 }))];
    for (const chosen of new Map(choices.map((each) => [JSON.stringify(each), each])).values()) {
      const clips = lesson
        .exercise(chosen)
        .variants.map(({ shows }) => shows)
        .filter(isClip);
      for (const { story, run, selected, fromUs, pauseUs, endUs } of clips) {
        const opened = await openFragment(courseShelf, fragmentOf({ story, selected, atUs: endUs }));
        expect(opened.run.result.hash).toBe(run.result.hash);
        expect([fromUs <= pauseUs, pauseUs < endUs, endUs <= run.endUs]).toEqual([true, true, true]);
      }
    }
  });

  it('has code that fits its column', async () => {
    const { file } = (await entry.lesson()).default.atWork;
    expect((file?.text ?? '').split('\n').filter((line) => line.length > 56)).toEqual([]);
  });

  it('has a review question in each tier', async () => {
    expect(new Set((await cardsOf(entry)).map(({ question }) => question.tier))).toEqual(new Set(tiers));
  });
});

it.each([
  [
    'generals',
    { nodes: 5, rank: 'lieutenant', victims: 'n2' },
    'n2 hears “attack” from ==3 of 4== sources. n4 and n5 hear “attack” from ==4 of 4==',
  ],
  ['quorums', { copies: 3, writes: 1, reads: 1 }, 'a write still works with ==2 copies== down'],
  ['quorums', { copies: 3, writes: 1, reads: 1 }, 'destroying ==1 copy== can lose an acknowledged write'],
  ['quorums', { copies: 3, writes: 1, reads: 1 }, 'how n2 got x = 2'],
  ['quorums', { copies: 5, writes: 5, reads: 5 }, 'a write needs ==every copy=='],
  ['deployment-vote', { pay: 'ready', mail: 'hangs' }, 'Unsafe rule, harmless this time'],
  ['split-control-plane', {}, 'n3 was the leader'],
])('the lesson %s with %j says “%s”', async (id, chosen, words) => {
  const entry = entries.filter((each) => 'lesson' in each).find((each) => each.id === id);
  const { explanation = [], variants = [] } = (await entry?.lesson())?.default.exercise(chosen) ?? {};
  expect([...explanation, ...variants.map(({ verdict }) => verdict.text)].join(' ')).toContain(words);
});

async function cardsOfLesson(id: string, chosen: Chosen = {}): Promise<readonly string[]> {
  const entry = entries.filter((each) => 'lesson' in each).find((each) => each.id === id);
  const lesson = (await entry?.lesson())?.default as Lesson;
  return lesson.exercise({ ...initialChoice(lesson), ...chosen }).variants.map(({ verdict }) => `${verdict.verdict}: ${verdict.text}`);
}

it('a weak model that keeps its promise gets no red cross', async () => {
  expect(await cardsOfLesson('consistency-models')).toEqual([
    'pass: Promise kept, but stale',
    'pass: Promise kept, but Ana misses her own post',
    'pass: Promise kept, but out of order',
    'pass: Promise kept, but slow',
  ]);
  expect(await cardsOfLesson('cap')).toEqual([
    'pass: Promise kept: available, not consistent',
    'pass: Promise kept: consistent, not available',
  ]);
  expect(await cardsOfLesson('quorums')).toEqual(['unknown: No promise: stale read', 'pass: A fresh read']);
  expect((await cardsOfLesson('speed-of-light')).at(-1)).toBe('unknown: Lost if New York fails now');
});

it('the run of each consistency model would break the promises of exactly the stronger models', async () => {
  const { default: lesson, keepsPromise } = await import('./course/lessons/consistency-models.ts');
  const keptBy = (model: string) => boardModels.filter((each) => keepsPromise(each, lesson.exercise({ model }).variants[0].shows as Clip));
  expect(boardModels.map(keptBy)).toEqual(boardModels.map((_, i) => boardModels.slice(0, i + 1)));
});

it('in the herd, the chart’s queues are those of the table of reports, and asynchrony is a related law', async () => {
  const { default: lesson } = await import('./course/lessons/herd.ts');
  const { variants, tables: [reports, laws] = [] } = lesson.exercise({ reportMs: 1000 });
  const { recording } = (variants[0].shows as Clip).run;
  const rowsOf = (queueOf: (server: number) => readonly Level[], afterUs: number): string[][] =>
    [1, 2, 3, 4, 5, 6, 7].map((second) => [
      `${second} s`,
      ...[1, 2, 3].map((server) => String(levelsUntil(queueOf(server), second * 1e6 + afterUs).at(-1)?.jobs)),
    ]);
  expect(rowsOf((server) => realQueue(recording, server), -1)).toEqual(reports?.rows);
  expect(rowsOf((server) => believedQueue(recording, 4, server), 500_000)).toEqual(reports?.rows);
  expect([laws?.caption, laws?.rows.map(([name]) => name)]).toEqual(['Related laws', ['Asynchrony', 'Correlated failure', 'Feedback']]);
});

it('the cascade is drawn with exactly the links that its services use', async () => {
  const { default: lesson } = await import('./course/patterns/cascade.ts');
  const { protocol, run } = lesson.exercise({}).variants[0].shows as Clip;
  const services = [1, 2, 3, 4, 5, 6];
  for (const a of services)
    for (const b of services.slice(a))
      expect(protocol.isLinked?.(a, b) ?? true, `${a} ${b}`).toBe(run.recording.messages.some(({ from, to }) => from === a && to === b));
});

it('in the highest card, the dealer’s answer is not shown as the belief of the player beside it', async () => {
  const { default: lesson } = await import('./course/lessons/highest-card.ts');
  const clip = lesson.exercise({ helper: 'n3', victims: 'n1' }).variants[0].shows as Clip;
  expect([clip.showsValues, stateOf(clip, 1).value, operationOf(clip, 0).result]).toEqual([true, 'n2 wins', 'the dealer is told n5']);
});

it.each(entries)('no review question of $id has a plural after 1, or a unit that gives the answer away', async (entry) => {
  for (const { id, question } of await cardsOf(entry)) {
    const all = Array.from({ length: byLevel({ test: 100, all: 400 }) }, (_, seed) => question.pose(new Random(seed, id))).filter(
      (posed) => 'value' in posed,
    );
    const texts = all.map((posed) => `${posed.prompt} ${figure(posed.value)} ${unitOf(posed)}. ${posed.why}`);
    expect(
      texts.find((text) => /(?<![\d.,]|\+ )1 (?!ms\b|is\b|has\b)[a-z]+s\b/.test(text)),
      id,
    ).toBeUndefined();
    expect(new Set(all.map(({ unit }) => unit)).size, id).toBeLessThan(2);
  }
});

it.each(entries)('the review questions of $id are well formed for 50 seeds', async (entry) => {
  const cards = await cardsOf(entry);
  expect(new Set(cards.map(({ id }) => id)).size).toBe(cards.length);
  for (const { id, question } of cards) {
    const prompts = new Set<string>();
    for (let seed = 1; seed <= 50; seed++) {
      const posed = question.pose(new Random(seed, id));
      const where = `${id}, seed ${seed}`;
      prompts.add(posed.prompt);
      expect(garbled([posed.prompt, posed.why]), where).toEqual([]);
      if ('value' in posed) expect(gradeTyped(posed, `${figure(posed.value)} ${unitOf(posed)}`), where).toBe(true);
      else expect(new Set([posed.right, ...posed.wrong]).size, where).toBe(Math.max(3, posed.wrong.length + 1));
    }
    if (question.tier === 'calculation') expect(prompts.size, id).toBeGreaterThan(3);
  }
});
