import { expect, it } from 'vitest';
import { describeOutput } from './output.ts';
import { describeRefusal, findRefusals } from './refused-connections.ts';

it.each(['[api] ', 'web.1  | ', '@shop/api:start: ', '2026-01-02 10:00:00 [1] ', '>> '])(
  'an error is found behind the prefix %j',
  (prefix) => {
    const lines = ['error: no table hours', ...Array(20).fill('  hint: undefined')];
    expect(describeOutput(lines.map((line) => prefix + line))).toContain('no table hours');
  },
);

it('a level in brackets marks an error', () => {
  expect(describeOutput(['[FATAL] run the migrations', ...Array(20).fill('more')])).toContain('run the migrations');
});

it('a refused connection that a service prints is named', async () => {
  const refusals = await findRefusals([], '10:00:00 Error: connect ECONNREFUSED 127.0.0.1:5672');
  expect(refusals.map(describeRefusal)).toEqual([expect.stringMatching(/RabbitMQ at localhost:5672 .*`env`/)]);
});
