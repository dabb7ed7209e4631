import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { StepReader } from '../../experiments/index.ts';
import { encodeCommand as encodeRedis } from '../../systems/index.ts';
import { encodeCommand as encodeMongodb, encodePacket, query, requestOfSql, startup } from '../../traffic/index.ts';
import { isHousekeeping } from './housekeeping.ts';
import { PROTOCOLS } from './protocols.ts';

const encoders = {
  postgres: query,
  mysql: (text: string) => encodePacket(0, Buffer.from(`\x03${text}`)),
  redis: (text: string) => Buffer.from(encodeRedis(['SET', 'key', text])),
  mongodb: (text: string) => encodeMongodb({ insert: 'notes', text }),
};

describe('a framing', () => {
  it.each(Object.keys(encoders) as (keyof typeof encoders)[])('of %s gives the same messages wherever TCP cuts them', (kind) => {
    const property = fc.property(fc.array(fc.string({ unit: 'grapheme' })), fc.array(fc.nat()), (texts, places) => {
      const messages = texts.map(encoders[kind]);
      const bytes = Buffer.concat(messages);
      const cuts = [0, ...places.map((place) => place % (bytes.length + 1)), bytes.length].sort((a, b) => a - b);
      const { fromClient } = PROTOCOLS[kind].createFraming();
      expect(cuts.slice(1).flatMap((cut, i) => fromClient(bytes.subarray(cuts[i], cut)))).toEqual(messages);
    });
    fc.assert(property, { seed: 85 });
  });

  it('of PostgreSQL expects one answer to a COPY that has two Syncs', () => {
    const framing = PROTOCOLS.postgres.createFraming();
    const message = (type: string) => Buffer.from(`${type}\0\0\0\x04`, 'latin1');
    const endsRequest = (type: string) => framing.sent(message(type), false).endsRequest;
    expect([endsRequest('E'), endsRequest('S'), framing.received(message('G'), false)]).toEqual([false, true, 'interim']);
    expect(['d', 'c', 'S', 'S'].map(endsRequest)).toEqual([false, false, false, true]);
  });

  it('of Redis takes a transaction for one step, and a blocking pop for a wait', () => {
    const framing = PROTOCOLS.redis.createFraming();
    const sent = ['MULTI', 'INCR a', 'EXEC', 'BRPOP jobs 0'].map((text) => framing.sent(Buffer.from(encodeRedis(text.split(' '))), true));
    expect(sent.map(({ request, isAnsweredAtOnce }) => [request?.kind, isAnsweredAtOnce])).toEqual([
      [undefined, true],
      [undefined, true],
      ['commit', true],
      ['job', false],
    ]);
  });
});

describe('housekeeping', () => {
  function isSo(sql: string): boolean {
    const reader = new StepReader('postgres', PROTOCOLS.postgres.port);
    reader.add('sent', Buffer.concat([startup('app'), query(sql)]));
    reader.add('received', Buffer.from('C\0\0\0\x0dSELECT 1\0Z\0\0\0\x05I', 'latin1'));
    return isHousekeeping(reader.take(requestOfSql(sql)));
  }

  it.each([
    "SET TIME ZONE 'UTC'",
    ';',
    'SELECT 1',
    'SELECT version()',
    'SHOW search_path',
    `SELECT ${'@@time_zone AS time_zone, '.repeat(9)}@@wait_timeout`,
    'SELECT t.oid FROM pg_type t JOIN pg_range r ON r.rngtypid = t.oid',
    'SELECT column_name FROM information_schema.columns',
  ])('includes %s', (sql) => expect(isSo(sql)).toBe(true));

  it.each([
    'SELECT 1 FROM users WHERE name = 5',
    'SELECT 1 AS one FROM pg_accounts',
    'SELECT pg_advisory_lock(5)',
    'SELECT take_seat(5)',
    'SELECT 1, take_seat(5)',
    "SELECT nextval('orders_id_seq')",
    'SET LOCAL lock_timeout = 5; UPDATE stock SET amount = 1',
    'UPDATE users SET name = 5',
    'SET @left = (SELECT amount FROM stock)',
    `SELECT ${'item.name, '.repeat(9)}item.id FROM item WHERE ${'item.sold AND '.repeat(9)}true`,
    `SELECT ${'1 AS one, '.repeat(9)}take_seat(5)${', 2 AS two'.repeat(9)}`,
  ])('does not include %s', (sql) => expect(isSo(sql)).toBe(false));
});
