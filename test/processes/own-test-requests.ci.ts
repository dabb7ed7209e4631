/** The requests of supertest, Fastify and Hono in a project's own tests. This file takes minutes. */
import { it } from 'vitest';
import { whyNoFence } from '../../src/services/real-runner/index.ts';
import { expectLostUpdates, VITEST } from './test-runners.ts';

it.skipIf(whyNoFence() !== null)('each kind of request shows its lost update under Vitest with fake timers (needs the fence)', () => {
  const head = `${VITEST.head} vi.useFakeTimers({ toFake: ['setTimeout', 'Date'] });`;
  expectLostUpdates({ ...VITEST, run: 'npx vitest --maxWorkers=3', head }, '--quick', '--no-remedies');
});
