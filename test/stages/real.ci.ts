/** The contract of stages, on real processes. */
import { rmSync } from 'node:fs';
import { beforeAll, describe } from 'vitest';
import type { Runner } from '../../src/services/experiments/index.ts';
import { whyNoFence } from '../../src/services/real-runner/index.ts';
import { openRunner, Session } from '../../src/services/real-runner/testing.ts';
import { programIn } from '../processes/projects.ts';
import { describeStageContract } from './contract.ts';
import { definition, writeService } from './service.ts';

describe.skipIf(whyNoFence() !== null)('the stage of real processes (needs the fence)', () => {
  let runner: Runner;
  beforeAll(async () => {
    const folder = writeService();
    const session = new Session(programIn(folder, { ...definition, replicas: { postgres: 1 } }), { isFenced: true, skipsTime: true });
    const close = () => session.close().finally(() => rmSync(folder, { recursive: true, force: true }));
    runner = await openRunner(session).catch((error) => close().then(() => Promise.reject(error)));
    return close;
  });
  describeStageContract(() => runner);
});
