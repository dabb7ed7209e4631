import { expect, it } from 'vitest';
import { whyNothingWasRecorded } from './why-nothing.ts';

it.each([
  ['the tests start containers', { ending: 1, lines: ['Could not find a working container runtime strategy'] }],
  ['ended with exit code 127 before any request', { ending: 127 }],
  ['name the command of the integration tests', {}],
  ['mocked or embedded', { requestCount: 2 }],
  ['none of them committed a write (rolled back)', { requestCount: 2, usesDatabase: true, notTested: ['rolled back'] }],
])('an empty run is explained with "%s"', (words, run) => {
  expect(whyNothingWasRecorded({ requestCount: 0, notTested: [], ending: 0, lines: [], usesDatabase: false, ...run })).toContain(words);
});
