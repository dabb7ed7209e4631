import { expect, test } from 'vitest';
import { type Reply, type Request, Writer } from '../core/index.ts';
import { type ClientRule, type RetryConfig, RetryingClient } from './index.ts';
import { EffectLog } from './testing.ts';

const TRY = 0;
const config: RetryConfig = { servers: [1, 2, 3], attemptUs: 100, giveUpUs: 1000, incarnation: 1 };

/** Asks one server after another, and believes what two of them have signed. */
const notarised: ClientRule<{ server: number }> = {
  memory: { server: 0 },
  refuses: ({ op }) => (op === 'nonsense' ? 'LC_USAGE' : null),
  compose: (request, _memory, number) => ({ ...request, session: 9, id: number }),
  asks: (_asking, { server }) => [config.servers[server] as number],
  changes: () => true,
  answered: (_asking, _memory, { reply }) => ({
    believe: { outcome: 'ok', value: reply.value ?? null },
    signed: [1, 2].map((signer) => ({ signer, content: reply.value ?? null, signature: `by ${signer}` })),
  }),
  late(_asking, memory) {
    memory.server = (memory.server + 1) % config.servers.length;
    return 'compose';
  },
};

function setUp() {
  const out = new EffectLog();
  const client = new RetryingClient(9, config, notarised);
  const of = (name: string): unknown[][] => out.log.filter((entry) => entry[0] === name).map((entry) => entry.slice(1));
  const last = (): [number, Request] => of('request').at(-1) as [number, Request];
  return {
    client,
    out,
    of,
    last,
    ask: (op = 'x') => client.step({ kind: 'request', now: 0, from: 0, request: { id: 77, session: 0, op, mode: 'write' } }, out),
    answer(value: string) {
      const [from, { id, session }] = last();
      client.step({ kind: 'reply', now: 0, from, port: '', reply: { id, session, outcome: 'ok', value } }, out);
    },
    verified: (token: number, valid: boolean) => client.step({ kind: 'verified', now: 0, token, valid }, out),
    outcome: () => of('reply').map(([, reply]) => reply as Reply)[0],
  };
}

test('an answer is believed once all its signatures are valid', () => {
  const { ask, answer, of, verified, outcome } = setUp();
  ask();
  answer('yes');
  expect(of('verify')).toEqual([1, 2].map((signer) => [signer, signer, 'yes', `by ${signer}`, 'signature']));
  verified(1, true);
  answer('another');
  expect(outcome()).toBeUndefined();
  verified(2, true);
  expect(outcome()).toEqual({ id: 77, session: 0, outcome: 'ok', value: 'yes' });
});

test('an invalid signature ends the attempt, and what is found later of the others does not count', () => {
  const { ask, answer, verified, last, outcome } = setUp();
  ask();
  answer('lie');
  verified(1, false);
  expect(last()).toMatchObject([2, { id: 2 }]);
  answer('yes');
  verified(2, true);
  verified(3, true);
  expect(outcome()).toBeUndefined();
  verified(4, true);
  expect(outcome()).toMatchObject({ value: 'yes' });
});

test('a slow check does not keep the next server from being asked', () => {
  const { client, out, ask, answer, last, verified, outcome } = setUp();
  ask();
  answer('yes');
  client.step({ kind: 'timer', now: 100, timer: TRY }, out);
  expect(last()[0]).toBe(2);
  verified(1, true);
  verified(2, true);
  expect(outcome()).toBeUndefined();
});

test('what the rule refuses is not asked, and neither is a second request', () => {
  const { ask, of } = setUp();
  ask('nonsense');
  ask();
  ask();
  expect(of('reply').map(([, reply]) => (reply as Reply).code)).toEqual(['LC_USAGE', 'LC_OVERLOADED']);
  expect(of('request')).toHaveLength(1);
});

test('a copy made while signatures are checked goes on alone', () => {
  const { client, ask, answer, verified, outcome } = setUp();
  const bytes = (): string => {
    const w = new Writer();
    copy.encode(w);
    return w.take().toString();
  };
  ask();
  answer('yes');
  const copy = client.clone();
  const before = bytes();
  verified(1, true);
  verified(2, true);
  expect(outcome()).toMatchObject({ value: 'yes' });
  expect(bytes()).toBe(before);
  const other = new EffectLog();
  for (const token of [1, 2]) copy.step({ kind: 'verified', now: 0, token, valid: true }, other);
  expect(other.take('reply')).toEqual([[0, { id: 77, session: 0, outcome: 'ok', value: 'yes' }]]);
});
