/** The quickest case of `instances.campaign.ts`. */
import { expect, it } from 'vitest';
import { whyNoFence } from '../../src/services/real-runner/index.ts';
import { check, SETTINGS } from './stale-services.ts';

it.skipIf(whyNoFence() !== null)('a quick search finds a setting that only one instance knows', { timeout: 200_000 }, async () => {
  const { findings } = await check(SETTINGS, 'bug', 'deploy', { quick: true });
  expect(findings).toMatchObject([{ name: 'instance:people', harm: expect.stringContaining('days = 25 instead of 30') }]);
  expect(findings[0]?.cause?.statements.map(({ operation }) => operation)).toEqual(['listSettings', 'createSetting', 'people']);
});
