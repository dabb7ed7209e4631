/** The review questions and the mastery check of the course, in Chromium. */
import type { Page } from 'playwright-core';
import { describe, expect, it } from 'vitest';
import { Random } from '../src/base/core/index.ts';
import { browserMissing } from './browser.ts';
import { entries } from './course/contents.ts';
import { type Card, cardsOf } from './course/model/entry.ts';
import { masteryCard, masteryOrder } from './course/model/mastery.ts';
import { formatProgress, noProgress } from './course/model/progress.ts';
import { STORAGE_KEY } from './course/model/progress-store.ts';
import { shuffled } from './course/model/question.ts';
import { narrow, plainText, visit, wide } from './testing-course.ts';
import { complaintsOf, enter, labInBrowser, press, shows } from './testing-lab.ts';
import { finish } from './testing-review.ts';

const allCards = async () => (await Promise.all(entries.map(cardsOf))).flat();

/** Answers the question on the page, which is that of `card` for this seed. */
async function answer(page: Page, { id, question }: Card, seed: number, rightly: boolean): Promise<void> {
  const posed = question.pose(new Random(seed, id));
  await shows(page, 'form', plainText(posed.prompt));
  if ('value' in posed) await page.getByRole('textbox').fill(String(rightly ? posed.value : 2 * posed.value + 9));
  else await page.getByRole('radio', { name: plainText(rightly ? posed.right : (posed.wrong[0] ?? '')), exact: true }).check();
  await press(page, 'Check');
  await shows(page, '.prose b', rightly ? 'Right.' : 'Not this time.');
}

describe.skipIf(browserMissing)('the course’s map, review and progress (needs Chromium)', { timeout: 120_000 }, () => {
  const openLab = labInBrowser();

  /** A learner without progress. Each test closes its pages, because an open one would save its progress again. */
  const newLearner: typeof openLab = async (looks) => {
    const opened = await openLab(looks);
    await opened.page.evaluate(() => localStorage.clear());
    return opened;
  };

  it('a lesson with motion is played by keyboard alone, from the playground and back', async () => {
    const { page, trouble } = await newLearner(wide);
    await page.emulateMedia({ reducedMotion: 'no-preference' });
    await enter(page, 'Course');
    await shows(page, 'h1', 'No node knows the whole truth');
    expect(await complaintsOf(page)).toEqual([]);
    await enter(page, 'Start the first lesson');
    await shows(page, 'h1', 'The dinner party');
    await enter(page, 'Time', 'Tab');
    await page.keyboard.press('ArrowRight');
    await shows(page, '.prose', 'Ben calls Cem, Cem calls Dee');
    for (const key of ['Tab', 'ArrowUp']) await page.keyboard.press(key);
    await enter(page, 'Run it');
    await shows(page, '[aria-current=step]', 'Run');
    await shows(page, '.revealed', 'Right. Each call began');
    await page.keyboard.press('Tab');
    await page.keyboard.press('Enter');
    await shows(page, 'h1', 'Eli believes that the plan is sushi.');
    await page.goBack();
    await shows(page, '.revealed', 'Right. Each call began');
    expect(trouble).toEqual([]);
    await page.close();
  });

  it('questions come the next day, and a missed one comes again in the round and sooner', async () => {
    const { page, trouble } = await newLearner({ ...narrow, scheme: 'dark' });
    const morning = (day: number) => new Date(2027, 2, day, 9);
    await page.clock.setFixedTime(morning(1));
    await finish(page, 'cap');
    await visit(page, 'review');
    await shows(page, '.prose', 'Nothing is due. The next review is tomorrow.');
    await page.clock.setFixedTime(morning(2));
    await visit(page, '');
    await page.getByRole('link', { name: '3 questions are due.' }).click();
    const seed = morning(2).getTime();
    const queue = shuffled(
      new Random(seed, 'order'),
      (await allCards()).filter(({ entry }) => entry.id === 'cap'),
    );
    await press(page, 'Check');
    await shows(page, '.buttons', /Choose an answer first|Type a number/);
    for (const [i, card] of [...queue, ...queue.slice(0, 1)].entries()) {
      await answer(page, card, seed + i, i > 0);
      expect(await complaintsOf(page)).toEqual([]);
      await enter(page, 'Next');
    }
    await shows(page, '.prose', 'That is all for now.');
    for (const [day, status] of [
      [3, '1 question is due.'],
      [4, '3 questions are due.'],
    ] as const) {
      await page.clock.setFixedTime(morning(day));
      await visit(page, '');
      await page.reload();
      await shows(page, '.map-tools', status);
    }
    expect([...(await complaintsOf(page)), ...trouble]).toEqual([]);
    await page.close();
  });

  it('an open review starts when questions become due, and a question of another version is not counted', async () => {
    const { page, trouble } = await newLearner();
    await page.clock.setFixedTime(new Date(2027, 2, 1, 9));
    await finish(page, 'cap');
    await visit(page, '');
    const cards = new Map([['cap/newer-question', { streak: 0, due: '2027-03-01', answeredMs: 0 }]]);
    const buffer = Buffer.from(formatProgress({ ...noProgress, cards }));
    await page.locator('input[type=file]').setInputFiles({ name: 'newer.json', mimeType: 'application/json', buffer });
    await shows(page, '.progress-file', 'Merged');
    await shows(page, '.map-tools', 'The next review is tomorrow.');
    await visit(page, 'review');
    await shows(page, '.prose', 'Nothing is due. The next review is tomorrow.');
    await page.clock.setFixedTime(new Date(2027, 2, 2, 9));
    await page.evaluate(() => dispatchEvent(new Event('focus')));
    await shows(page, '.revealed', 'Question 1 of 3');
    expect(trouble).toEqual([]);
    await page.close();
  });

  it('the mastery check is open from the start, goes on after a reload or a visit to the map, and names what was missed', async () => {
    const { page, trouble } = await newLearner({ ...wide, scheme: 'dark' });
    const seed = new Date(2027, 2, 1).getTime();
    await page.clock.setFixedTime(seed);
    await visit(page, 'mastery');
    const queue = await Promise.all(masteryOrder(seed, entries).map((entry, i) => masteryCard(seed, entry, i)));
    for (const [i, card] of queue.entries()) {
      await answer(page, card, seed, i > 0);
      if (i === 2) await page.reload();
      else if (i === 4) for (const name of ['', 'mastery']) await visit(page, name);
      else await press(page, 'Next');
    }
    await shows(page, '.prose', `Passed. You got ${queue.length - 1} of ${queue.length} right.`);
    await shows(page, '.next', queue[0]?.entry.title ?? '');
    expect(await complaintsOf(page)).toEqual([]);
    await visit(page, '');
    await shows(page, '.map-tools', `Passed: ${queue.length - 1} of ${queue.length}`);
    await shows(page, '.map-tools', 'The next review is tomorrow.');
    expect(trouble).toEqual([]);
    await page.close();
  });

  it('a missed question is still repeated after a reload, and only once', async () => {
    const { page } = await newLearner();
    const now = new Date(2027, 2, 1, 9);
    await page.clock.setFixedTime(now);
    const card = (await allCards())[0] as Card;
    const text = formatProgress({ ...noProgress, cards: new Map([[card.id, { streak: 0, due: '2027-03-01', answeredMs: 0 }]]) });
    await page.evaluate(([key = '', value = '']) => localStorage.setItem(key, value), [STORAGE_KEY, text]);
    await visit(page, 'review');
    for (const _ of ['first', 'repeated']) {
      await answer(page, card, now.getTime(), false);
      await page.reload();
    }
    await shows(page, '.prose', 'Nothing is due.');
    await page.close();
  });

  it('without storage the course goes on, and says that nothing is saved', async () => {
    const { page, trouble } = await newLearner();
    await page.addInitScript(() => {
      Object.defineProperty(window, 'localStorage', {
        get() {
          throw new DOMException('denied', 'SecurityError');
        },
      });
    });
    await page.reload();
    await finish(page, 'cap');
    await visit(page, '');
    await shows(page, '.tile.done', 'Answer, or be right');
    await shows(page, '.storage-problem', 'nothing is saved. Export your progress');
    expect([...(await complaintsOf(page)), ...trouble]).toEqual([]);
    await shows(page, '.progress-file', 'It is not saved');
    await page.locator('.progress-file').scrollIntoViewIfNeeded();
    expect(await page.evaluate(() => scrollY)).toBeGreaterThan(300);
    expect((await page.locator('.storage-problem').boundingBox())?.y).toBeGreaterThanOrEqual(0);
    const asksBeforeClosing = () => page.evaluate(() => !dispatchEvent(new Event('beforeunload', { cancelable: true })));
    expect(await asksBeforeClosing()).toBe(true);
    await Promise.all([page.waitForEvent('download'), press(page, 'Export now')]);
    expect(await asksBeforeClosing()).toBe(false);
    await page.close();
  });
});
