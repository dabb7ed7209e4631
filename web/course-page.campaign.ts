import { describe, it } from 'vitest';
import { browserMissing } from './browser.ts';
import { entries } from './course/contents.ts';
import { allLooks, finishLesson } from './testing-course.ts';
import { labInBrowser } from './testing-lab.ts';

describe.skipIf(browserMissing)('every lesson in every look (needs Chromium)', { timeout: 120_000 }, () => {
  const openLab = labInBrowser();

  for (const entry of entries.filter((each) => 'lesson' in each))
    it.each(allLooks)(`${entry.id} at $width px, $scheme`, (looks) => finishLesson(openLab, entry, looks));
});
