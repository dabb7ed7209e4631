/** The case of own-test-requests.ci.ts under further test runners, and with older versions of Fastify and Hono. */
import { describe, it } from 'vitest';
import { whyNoFence } from '../../src/services/real-runner/index.ts';
import { expectLostUpdates, PACKAGES, VITEST } from './test-runners.ts';

const OLDER_PACKAGES = { ...PACKAGES, fastify: '4.29.1', hono: '4.9.0' };
const RUNNERS = [
  {
    run: 'npx jest --maxWorkers 3 --testRegex test.cjs',
    packages: { ...OLDER_PACKAGES, jest: '29.7.0' },
    head: "jest.useFakeTimers({ doNotFake: ['nextTick', 'setImmediate', 'queueMicrotask'] });",
  },
  { run: 'node --experimental-vm-modules node_modules/jest/bin/jest.js', packages: { ...OLDER_PACKAGES, jest: '30.5.2' }, head: '' },
  { ...VITEST, run: 'npx vitest run --pool=threads' },
  { run: 'node --test --test-concurrency=3', packages: PACKAGES, head: "import { test } from 'node:test';" },
];

describe.skipIf(whyNoFence() !== null)('in the fence', { timeout: 900_000 }, () => {
  it.each(RUNNERS)('each kind of request shows its lost update under $run', (runner) => expectLostUpdates(runner));
});
