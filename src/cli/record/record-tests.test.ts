import { expect, it } from 'vitest';
import { startsTestRunner } from './record-tests.ts';

it("a test runner is recognised behind the scripts of package.json, and a browser's runner is not one", () => {
  const scripts = { test: 'npm run test:api', 'test:api': 'vitest run', e2e: 'playwright test', loop: 'npm run loop' };
  const commands = ['npm test', 'node --test', 'A=1 npx jest api', 'npm run e2e', 'npx playwright test', 'npm run loop', 'node clicks.mjs'];
  expect(commands.filter((command) => startsTestRunner(command, scripts))).toEqual(commands.slice(0, 3));
});
