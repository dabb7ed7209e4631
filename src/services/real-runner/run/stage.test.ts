import { expect, it } from 'vitest';
import type { Experiment, Timing } from '../../experiments/index.ts';
import type { Session } from './session.ts';
import { type Observations, RealStage } from './stage.ts';

it.each([
  ['background work skips time at once', 500, true],
  ['the answer to a call of the prefix skips time only after a silence', undefined, false],
])('a wait for %s', async (_, limitMs, expected) => {
  const asked: boolean[] = [];
  const waiting = { until: async (_condition: unknown, _limitMs: unknown, skipsAtOnce = false) => asked.push(skipsAtOnce) > 0 };
  const deployment = { tap: { control: { heldCount: 0 } }, clock: { nowMs: 0 } };
  const stage = new RealStage(
    { waiting, deployment } as unknown as Session,
    {} as Experiment,
    { slackMs: 0 } as Timing,
    {} as Observations,
  );
  await stage.until(() => true, limitMs);
  expect(asked).toEqual([expected]);
});
