import { describe, it } from 'vitest';
import { browserMissing } from './browser.ts';
import { builtIn } from './lab/shelf.ts';
import { faultAndRecovery, labInBrowser } from './testing-lab.ts';

describe.skipIf(browserMissing)('every protocol of the lab (needs Chromium)', () => {
  const openLab = labInBrowser();
  const looks = [
    { scheme: 'light', width: 1440 },
    { scheme: 'dark', width: 1440 },
    { scheme: 'light', width: 390 },
  ] as const;

  it.each(Object.keys(builtIn).flatMap((name) => looks.map((look) => [name, look] as const)))(
    '%s recovers from a fault, %j',
    (name, look) => faultAndRecovery(openLab, name, look),
    120_000,
  );
});
