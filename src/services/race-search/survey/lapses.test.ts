import { expect, it } from 'vitest';
import { type Handler, ModelRunner } from '../testing.ts';

const failLogin: Handler = function* () {
  yield ['ADD', 'attempts', 1, 1];
  return 'refused';
};
const pay: Handler = function* () {
  yield ['ADD', 'accounts', 1, 10];
};

it('refusals that write give no pass unless some operation succeeds', async () => {
  expect((await new ModelRunner({ failLogin }).compare()).gaps).toEqual([
    expect.stringContaining('no operation succeeded (failLogin: HTTP_409)'),
  ]);
  expect((await new ModelRunner({ failLogin, pay }).compare()).gaps).toEqual([]);
});

it.each([true, false])('a request that expires during the search gives no pass (quick: %s)', async (quick) => {
  const runner: ModelRunner = new ModelRunner({
    *deposit() {
      if (runner.requests.some(({ experiment }) => experiment.schedule.kind === 'overlap')) return 'refused';
      return yield ['SET', 'accounts', 1, (yield ['SELECT', 'accounts', 1]) + 10];
    },
  });
  const { names, gaps } = await Object.assign(runner, { isRealTime: true }).compare({ quick });
  expect([names, gaps]).toEqual([[], [expect.stringContaining('deposit stopped working during the search: it got HTTP_409')]]);
});
