import { spawnSync } from 'node:child_process';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { LightconeError } from '../src/core/index.ts';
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
} from './course/model/progress.ts';
import { ProgressStore, STORAGE_KEY } from './course/model/progress-store.ts';
import { spansOf } from './course/model/prose.ts';
import { parseNumber, tiers } from './course/model/question.ts';
import { finishEntry, isDue, isLearned, recordAnswer } from './course/model/schedule.ts';

const seeded = { seed: 1, numRuns: 200 };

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
    [VERSION_1.slice(0, 90), 'is not JSON: choose a file that Export wrote'],
    ['null', 'holds no progress of this course: choose a file that Export wrote'],
    ['{"lab": {}}', 'holds no progress of this course: choose a file that Export wrote'],
    [VERSION_1.replace('"version": 1', '"version": 2'), 'has version 2, and this lab reads version 1: update Lightcone'],
    [VERSION_1.replace('2027-01-04', '2027-02-30'), 'has "2027-02-30" at cards.cap/statement.due, where a day such as 2026-03-29 belongs'],
    [VERSION_1.replace('"right": 12', '"right": 16'), 'has 16 at mastery.right, where a whole number from 0 to 15 belongs'],
    [' '.repeat(MOST_PROGRESS_BYTES + 1), 'has 1000001 bytes, and the most is 1000000'],
  ])('bad file %# is refused with its reason', async (text, reason) => {
    await expect(readProgressFile(new File([text], 'mine.json'))).rejects.toThrow(`"mine.json" ${reason}`);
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

  it('damaged progress is set aside, and saving goes on', () => {
    const shared = storage('{"format":');
    const store = new ProgressStore(() => shared);
    finish(store, 'a');
    expect([shared.slots.get(`${STORAGE_KEY}.damaged`), store.problem]).toEqual(['{"format":', expect.stringContaining('was damaged')]);
    expect(doneIn(new ProgressStore(() => shared))).toEqual(['a']);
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
  const typed = ['1,200', '1 200', ' 27.3 ', '27,3', '0,125', '−60', '.5', '', '12 ms', '1e3', '1,2,3'];
  expect(typed.map(parseNumber)).toEqual([1200, 1200, 27.3, 27.3, 0.125, -60, 0.5, null, null, null, null]);
  fc.assert(
    fc.property(fc.integer({ min: -1e9, max: 1e9 }), (cents) => parseNumber((cents / 100).toLocaleString('en-US')) === cents / 100),
    seeded,
  );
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
