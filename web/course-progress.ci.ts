import { spawnSync } from 'node:child_process';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { LightconeError } from '../src/base/core/index.ts';
import { byLevel } from '../test/support/level.ts';
import { entries } from './course/contents.ts';
import { addDays, dayOf, isDay, relativeDay } from './course/model/calendar.ts';
import { cardsOf } from './course/model/entry.ts';
import { hasPassed, masteryCard, masteryOrder } from './course/model/mastery.ts';
import {
  type CardState,
  formatProgress,
  MOST_PROGRESS_BYTES,
  merge,
  noProgress,
  type Progress,
  parseProgress,
  readProgressFile,
  salvageProgress,
} from './course/model/progress.ts';
import { ProgressStore, STORAGE_KEY } from './course/model/progress-store.ts';
import { spansOf } from './course/model/prose.ts';
import { gradeTyped, readingsOf, tiers, unitOf } from './course/model/question.ts';
import { finishEntry, isDue, isLearned, recordAnswer } from './course/model/schedule.ts';

const seeded = { seed: 1, numRuns: byLevel({ test: 50, all: 200 }) };

const days = fc.integer({ min: 0, max: 5 }).map((n) => addDays('2028-02-27', n));
const ids = fc.oneof(fc.constantFrom('cap', 'cap/a', '__proto__', 'constructor', '7', '10'), fc.string({ unit: 'binary', maxLength: 4 }));
const mapOf = <T>(values: fc.Arbitrary<T>) => fc.array(fc.tuple(ids, values), { maxLength: 5 }).map((pairs) => new Map(pairs));
const progresses: fc.Arbitrary<Progress> = fc.record({
  done: mapOf(days),
  cards: mapOf(fc.record({ streak: fc.nat(5), due: days, answeredMs: fc.nat(2) })),
  mastery: fc.option(fc.tuple(days, fc.nat(3), fc.nat(3)).map(([day, right, more]) => ({ day, right, asked: Math.max(1, right + more) }))),
});

const noon = (day: number) => new Date(2027, 0, 1 + day, 12);

const VERSION_1 = `{
  "format": "lightcone-course-progress",
  "version": 1,
  "done": {
    "cap": "2027-01-01"
  },
  "cards": {
    "cap/statement": {
      "streak": 1,
      "due": "2027-01-04",
      "answeredMs": 1798891200000
    }
  },
  "mastery": {
    "day": "2027-01-02",
    "right": 12,
    "asked": 15
  }
}
`;

describe('the format of progress', () => {
  it('version 1 is read and written to the byte, also after a BOM and CRLF', () => {
    expect(formatProgress(parseProgress(VERSION_1, 'file'))).toBe(VERSION_1);
    expect(formatProgress(parseProgress(`\uFEFF${VERSION_1.replaceAll('\n', '\r\n')}`, 'file'))).toBe(VERSION_1);
  });

  it('any progress is read back equal', () => {
    fc.assert(
      fc.property(progresses, (progress) => {
        expect(parseProgress(formatProgress(progress), 'file')).toEqual(progress);
      }),
      seeded,
    );
  });

  it('a merge keeps every entry and question, in any order and however often', () => {
    fc.assert(
      fc.property(progresses, progresses, progresses, (a, b, c) => {
        const all = merge(merge(a, b), c);
        expect(formatProgress(merge(c, merge(b, a)))).toBe(formatProgress(all));
        expect(formatProgress(merge(all, b))).toBe(formatProgress(all));
        for (const field of ['done', 'cards'] as const)
          expect(new Set(all[field].keys())).toEqual(new Set([a, b, c].flatMap((each) => [...each[field].keys()])));
      }),
      seeded,
    );
  });

  it('a file with any one value replaced is read, or refused in one sentence', () => {
    const values = [...VERSION_1.matchAll(/(?<=: )("[^"]*"|\d+)/g)];
    fc.assert(
      fc.property(fc.constantFrom(...values), fc.json(), ({ 0: old, index }, value) => {
        const text = VERSION_1.slice(0, index) + value + VERSION_1.slice(index + old.length);
        try {
          expect(JSON.parse(formatProgress(parseProgress(text, 'file')))).toEqual(JSON.parse(text));
        } catch (error) {
          if (!(error instanceof LightconeError)) throw error;
          expect(error.message).toMatch(/^file .{10,300}$/s);
        }
      }),
      seeded,
    );
  });

  it.each([
    ['', 'is empty: choose a file that Export wrote'],
    [VERSION_1.slice(0, 80), 'is not JSON: choose a file that Export wrote'],
    ['null', 'holds no progress of this course: choose a file that Export wrote'],
    ['{"lab": {}}', 'holds no progress of this course: choose a file that Export wrote'],
    [VERSION_1.replace('"version": 1', '"version": 2'), 'has version 2, and this lab reads version 1: update Lightcone'],
    [' '.repeat(MOST_PROGRESS_BYTES + 1), 'has 1000001 bytes, and the most is 1000000'],
  ])('bad file %# is refused with its reason', async (text, reason) => {
    await expect(readProgressFile(new File([text], 'mine.json'), noProgress)).rejects.toThrow(`"mine.json" ${reason}`);
  });

  const whole = parseProgress(VERSION_1, 'file');

  it.each([
    [VERSION_1.replace('2027-01-04', '2027-02-30'), 'has "2027-02-30" at cards.cap/statement.due, where a day', { cards: new Map() }],
    [VERSION_1.replace('2027-01-01', '2027-01-1'), 'has "2027-01-1" at done.cap', { done: new Map() }],
    [VERSION_1.replace('"right": 12', '"right": 16'), 'has 16 at mastery.right, where a whole number from 0 to 15', { mastery: null }],
    [VERSION_1.slice(0, -12), 'is not JSON', { mastery: null }],
  ])('damaged file %# loses only the damaged record', async (text, damage, lost) => {
    const imported = await readProgressFile(new File([text], 'mine.json'), noProgress);
    expect(imported).toEqual({ progress: { ...whole, ...lost }, damage: expect.stringContaining(damage) });
  });

  it('a text that is cut anywhere gives only records that it had, and all of them if it is whole', () => {
    fc.assert(
      fc.property(progresses, fc.nat(), (progress, cut) => {
        const text = formatProgress(progress);
        expect(salvageProgress(text)).toEqual(progress);
        expect(formatProgress(merge(progress, salvageProgress(text.slice(0, cut % text.length))))).toBe(text);
      }),
      seeded,
    );
  });

  it('an import is refused if its export could not be imported', async () => {
    const cards = Object.fromEntries(Array.from({ length: 12_000 }, (_, i) => [`x/${i}`, { streak: 0, due: '2027-01-01', answeredMs: 0 }]));
    const file = new File([JSON.stringify({ ...JSON.parse(VERSION_1), cards })], 'big.json');
    await expect(readProgressFile(file, noProgress)).rejects.toThrow('would bring your progress to');
  });

  it('a short mastery check does not replace a long one, nor a failure a pass', () => {
    const result = (right: number, asked: number) => ({ ...noProgress, mastery: { day: '2027-01-01', right, asked } });
    expect(merge(result(24, 25), result(1, 1))).toEqual(result(24, 25));
    expect(merge(result(16, 25), result(15, 15))).toEqual(result(15, 15));
  });
});

describe('spaced repetition', () => {
  const started = finishEntry(noProgress, 'cap', ['cap/a'], noon(0));
  const cardIn = (progress: Progress) => progress.cards.get('cap/a') as CardState;

  /** The days on which a learner who comes every day is asked. */
  function askedOn(missedDays: readonly number[]): number[] {
    let progress = started;
    return Array.from({ length: 100 }, (_, day) => day).filter((day) => {
      if (!isDue(cardIn(progress), dayOf(noon(day)))) return false;
      progress = recordAnswer(progress, 'cap/a', !missedDays.includes(day), noon(day));
      return true;
    });
  }

  it('a question comes on days 1, 3, 7, 14 and 30', () => {
    expect(askedOn([])).toEqual([1, 3, 7, 14, 30]);
  });

  it('a missed question comes back the next day, and starts again', () => {
    expect(askedOn([7])).toEqual([1, 3, 7, 8, 10, 14, 21, 37]);
  });

  it('whatever the answers and the clock do, only a due question advances, and a stale copy undoes nothing', () => {
    const steps = fc.array(fc.tuple(fc.integer({ min: -2, max: 20 }), fc.nat(5)), { maxLength: 25 });
    fc.assert(
      fc.property(steps, (answers) => {
        let [progress, day] = [started, 0];
        for (const [later, dice] of answers) {
          day += later;
          const [before, today, isRight] = [cardIn(progress), dayOf(noon(day)), dice > 0];
          const next = recordAnswer(progress, 'cap/a', isRight, noon(day));
          const after = cardIn(next);
          if (!isRight) expect([after.streak, after.due]).toEqual([0, addDays(today, 1)]);
          else if (!isDue(before, today)) expect(after).toEqual(before);
          else expect([after.streak, isLearned(after) || after.due > today]).toEqual([before.streak + 1, true]);
          expect(cardIn(merge(progress, next))).toEqual(after);
          if (after.answeredMs > 0) expect(cardIn(finishEntry(next, 'cap', ['cap/a'], noon(day)))).toEqual(after);
          progress = next;
        }
      }),
      seeded,
    );
  });

  it('a question that was scheduled while the clock was years ahead is due', () => {
    const card = cardIn(finishEntry(noProgress, 'cap', ['cap/a'], noon(3650)));
    expect([0, 3649, 3650].map((day) => isDue(card, dayOf(noon(day))))).toEqual([true, false, false]);
  });

  it.each([true, false])('an answer (right: %s) to a question with the largest time that a file may hold is read back', (isRight) => {
    const imported = parseProgress(VERSION_1.replace('1798891200000', String(1e15)), 'file');
    const answered = recordAnswer(imported, 'cap/statement', isRight, noon(9));
    expect(parseProgress(formatProgress(answered), 'file')).toEqual(answered);
  });

  it('days are real dates, across months and leap years', () => {
    expect([addDays('2028-02-28', 2), addDays('2027-12-31', 1)]).toEqual(['2028-03-01', '2028-01-01']);
    expect(['2028-02-29', '2027-02-29', '2027-13-01', '27-1-1'].map(isDay)).toEqual([true, false, false, false]);
    expect(['2027-03-13', '2027-03-15', '2027-03-18'].map((day) => relativeDay(day, '2027-03-14'))).toEqual([
      'today',
      'tomorrow',
      'in 4 days',
    ]);
  });

  it.each([
    // The next day has 23 hours, this day has 25, this day has no midnight, and UTC is a day behind.
    ['America/New_York', '2027-03-13T23:30-05:00', '2027-03-14'],
    ['America/New_York', '2027-11-07T00:30-04:00', '2027-11-08'],
    ['America/Santiago', '2027-09-04T23:59-04:00', '2027-09-05'],
    ['Pacific/Auckland', '2027-04-04T00:10+13:00', '2027-04-05'],
  ])('in %s, a lesson at %s is reviewed on %s', (TZ, moment, due) => {
    const modules = ['schedule', 'progress'].map((name) => JSON.stringify(new URL(`./course/model/${name}.ts`, import.meta.url).href));
    const script = `const [{ finishEntry }, { noProgress }] = [await import(${modules[0]}), await import(${modules[1]})];
      console.log(finishEntry(noProgress, 'a', ['a/b'], new Date('${moment}')).cards.get('a/b').due);`;
    const { stdout, stderr } = spawnSync(process.execPath, ['--input-type=module', '-e', script], { env: { TZ }, encoding: 'utf8' });
    expect(stdout.trim(), stderr).toBe(due);
  });
});

describe('the store of progress', () => {
  function storage(initial?: string) {
    const slots = new Map(initial === undefined ? [] : [[STORAGE_KEY, initial]]);
    const self = {
      slots,
      isFull: false,
      getItem: (key: string) => slots.get(key) ?? null,
      removeItem: (key: string) => void slots.delete(key),
      setItem(key: string, text: string) {
        if (self.isFull) throw new DOMException('full', 'QuotaExceededError');
        slots.set(key, text);
      },
    };
    return self;
  }
  const finish = (store: ProgressStore, id: string) => store.update((progress) => finishEntry(progress, id, [], noon(0)));
  const doneIn = ({ progress }: ProgressStore) => [...progress.done.keys()].sort();

  it('two tabs keep each other’s work, even after one has overwritten the other', () => {
    const shared = storage();
    const [one, other] = [new ProgressStore(() => shared), new ProgressStore(() => shared)];
    finish(one, 'a');
    finish(other, 'b');
    expect(doneIn(new ProgressStore(() => shared))).toEqual(['a', 'b']);
    shared.slots.set(STORAGE_KEY, formatProgress(finishEntry(noProgress, 'c', [], noon(0))));
    other.update();
    expect(doneIn(new ProgressStore(() => shared))).toEqual(['a', 'b', 'c']);
  });

  it('a full storage is reported, and gets everything once it has room', () => {
    const shared = Object.assign(storage(VERSION_1), { isFull: true });
    const store = new ProgressStore(() => shared);
    finish(store, 'a');
    expect([doneIn(store), store.problem]).toEqual([['a', 'cap'], expect.stringContaining('full or switched off')]);
    shared.isFull = false;
    store.update();
    expect([doneIn(new ProgressStore(() => shared)), store.problem]).toEqual([['a', 'cap'], null]);
  });

  it('progress of a newer version is left as it is', () => {
    const newer = VERSION_1.replace('"version": 1', '"version": 2');
    const shared = storage(newer);
    const store = new ProgressStore(() => shared);
    finish(store, 'a');
    expect([doneIn(store), [...shared.slots.values()], store.problem]).toEqual([
      ['a'],
      [newer],
      expect.stringContaining('A newer Lightcone'),
    ]);
  });

  it('only progress that is neither saved nor exported is at risk', () => {
    const shared = Object.assign(storage(VERSION_1), { isFull: true });
    const store = new ProgressStore(() => shared);
    expect(store.isAtRisk).toBe(false);
    finish(store, 'a');
    expect(store.isAtRisk).toBe(true);
    store.export();
    expect(store.isAtRisk).toBe(false);
  });

  const badDay = VERSION_1.replace('2027-01-04', '2027-01-4');

  it('damaged progress is salvaged, and every damaged text is offered until it is deleted', () => {
    const shared = storage(badDay);
    finish(new ProgressStore(() => shared), 'a');
    const reloaded = new ProgressStore(() => shared);
    expect([doneIn(reloaded), reloaded.damaged, reloaded.problem]).toEqual([['a', 'cap'], badDay, null]);
    shared.slots.set(STORAGE_KEY, '{"format":');
    reloaded.update();
    expect(new ProgressStore(() => shared).damaged).toBe(`${badDay}\n{"format":`);
    reloaded.deleteDamaged();
    const last = new ProgressStore(() => shared);
    expect([doneIn(last), last.damaged, reloaded.damaged]).toEqual([['a', 'cap'], null, null]);
  });

  it('damaged progress in a full storage is salvaged, offered and left in its place', () => {
    const shared = Object.assign(storage(badDay), { isFull: true });
    const store = new ProgressStore(() => shared);
    expect([doneIn(store), store.damaged, store.problem]).toEqual([['cap'], badDay, expect.stringContaining('full')]);
    expect([...shared.slots.values()]).toEqual([badDay]);
  });
});

it('the mastery check asks about every entry once, in all tiers, and 80 % pass', async () => {
  const cards = (await Promise.all(entries.map(cardsOf))).flat();
  for (let seed = 1; seed <= 20; seed++) {
    const drawn = await Promise.all(masteryOrder(seed, entries).map((entry, i) => masteryCard(seed, entry, i)));
    expect(drawn.map(({ entry }) => entry.id).sort()).toEqual([...new Set(cards.map(({ entry }) => entry.id))].sort());
    for (const tier of tiers) expect(drawn.filter(({ question }) => question.tier === tier).length, `seed ${seed}`).toBeGreaterThan(2);
  }
  expect([11, 12].map((right) => hasPassed({ right, asked: 15 }))).toEqual([false, true]);
});

it('numbers are read as people type them', () => {
  const typed = ['1 200', ' 27.3 ', '27,3', '0,125', '−60', '.5', '+10', '~10', '1.024,5'];
  expect(typed.map(readingsOf)).toEqual([[1200], [27.3], [27.3], [0.125], [-60], [0.5], [10], [10], [1024.5]]);
  expect(['', '1e3', '1,2,3', '1/10'].flatMap(readingsOf)).toEqual([]);
  expect(readingsOf('1.024')).toEqual([1.024, 1024]);
  fc.assert(
    fc.property(fc.integer({ min: -1e9, max: 1e9 }), fc.constantFrom('en-US', 'de-DE', 'fr-FR', 'de-CH'), (cents, locale) =>
      readingsOf((cents / 100).toLocaleString(locale)).includes(cents / 100),
    ),
    seeded,
  );
});

it.each([
  ['1.024', 1024, 'nodes', true],
  ['1,024 Nodes', 1024, 'nodes', true],
  ['1.025', 1024, 'nodes', false],
  ['10 %', 10, '%', true],
  ['$10', 10, 'dollars', true],
  ['1 copy', 1, 'copies', true],
  ['2 s', 2, 'ms', null],
  ['10%', 10, 'nodes', null],
])('the answer %j to a question about %d %s is graded %s', (typed, value, unit, grade) => {
  expect(gradeTyped({ prompt: '', why: '', value, unit }, typed)).toBe(grade);
});

it('the unit after 1 is in the singular', () => {
  const units = ['members', 'copies', 'ms', 'of them'].map((unit) => unitOf({ prompt: '', why: '', value: 1, unit }));
  expect(units).toEqual(['member', 'copy', 'ms', 'of them']);
});

it('marked-up text is split into its spans, and other text stays as it is', () => {
  const words = fc.stringMatching(/^[a-z<>&$ ]{1,8}$/);
  const marks = { strong: ['**', '**'], figure: ['==', '=='], code: ['`', '`'], 'hue-2': ['{hue-2 ', '}'] } as const;
  const kinds = fc.constantFrom(...(Object.keys(marks) as (keyof typeof marks)[]));
  fc.assert(
    fc.property(fc.array(fc.tuple(words, kinds, words)), (parts) => {
      const text = parts.map(([plain, kind, inner]) => plain + marks[kind].join('\n').replace('\n', () => inner)).join('');
      const spans = parts.flatMap(([plain, kind, inner]) => [
        { kind: 'text', text: plain },
        { kind, text: inner },
      ]);
      expect(spansOf(text)).toEqual(spans);
    }),
    seeded,
  );
});
