/** Plays the lessons and questions of the course, for the tests of its review. */
import type { Page } from 'playwright-core';
import { visit } from './testing-course.ts';
import { press } from './testing-lab.ts';

export async function finish(page: Page, id: string): Promise<void> {
  await visit(page, id);
  await page.locator('.option').first().click();
  await press(page, 'Run it');
  await page.locator('.at-work').waitFor();
}
