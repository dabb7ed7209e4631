import { expect, it } from 'vitest';
import { describeOutput, errorIn } from './output.ts';
import { describeCallsToSqs, describeRefusal, findRefusals } from './refused-connections.ts';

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
  expect(refusals.map(describeRefusal)).toEqual([expect.stringMatching(/rabbitmq at localhost:5672 .*add 'rabbitmq' to `databases`/)]);
});

it('a service that uses Kafka, NATS or SQS is told that they are not supported', () => {
  const lines = [9092, 4222, 9324].map((port) => describeRefusal({ port, isLocal: true }));
  lines.push(...describeCallsToSqs(['https://s3.amazonaws.com', 'https://sqs.eu-west-1.amazonaws.com']));
  const expected = ['Kafka', 'NATS', 'SQS', 'SQS'].map((name) => new RegExp(`${name} at .*: Kafka, NATS and SQS are not supported`));
  expect(lines).toEqual(expected.map((pattern) => expect.stringMatching(pattern)));
  expect(describeCallsToSqs(['https://s3.amazonaws.com'])).toEqual([]);
});

it("a JVM's failure shows its root cause, and no frames", () => {
  const frames = Array.from({ length: 20 }, (_, i) => `\tat com.shop.Till.run(Till.java:${i})`);
  const lines = ['org.spring.BeanException: no bean', ...frames, 'Caused by: java.net.URISyntaxException: bad', ...frames, '\t... 3 more'];
  expect(errorIn(lines)).toBe('Caused by: java.net.URISyntaxException: bad');
  expect(describeOutput(lines)).not.toContain('Till.java');
});
