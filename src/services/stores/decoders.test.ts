import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { type Decoder, type Exchange, effectsOf, HttpDecoder, hasFoundNothing } from '../wire/index.ts';
import { PostgresDecoder } from './postgres/protocol/decoder.ts';
import { startup } from './postgres/protocol/messages.ts';
import { RedisDecoder } from './redis/protocol/decoder.ts';

/** What the client sends, and what the server answers. */
type Turn = readonly [sent: Buffer, received: Buffer];

const int = (bytes: number, ...values: readonly number[]): Buffer =>
  Buffer.concat(values.map((value) => Buffer.from(value.toString(16).padStart(2 * bytes, '0'), 'hex')));
const sized = (value: Buffer | string): Buffer => Buffer.concat([int(4, value.length), Buffer.from(value)]);
const join = (...parts: readonly (Buffer | string)[]): Buffer => Buffer.concat(parts.map((part) => Buffer.from(part)));
const message = (type: string, ...parts: readonly (Buffer | string)[]): Buffer => join(type, int(4, join(...parts).length + 4), ...parts);

/** Cuts the bytes into pieces of these sizes in turn. */
function decoded(decoder: Decoder, turns: readonly Turn[], sizes: readonly number[] = [1e6]): readonly Exchange[] {
  const exchanges = new Set<Exchange>();
  let pieces = 0;
  for (const turn of turns)
    for (const [i, direction] of (['sent', 'received'] as const).entries())
      for (let rest = turn[i] as Buffer; rest.length > 0; ) {
        const size = sizes[pieces++ % sizes.length];
        for (const exchange of decoder[direction](rest.subarray(0, size))) exchanges.add(exchange);
        rest = rest.subarray(size);
      }
  return [...exchanges];
}

const lines = (exchanges: readonly Exchange[]): string[] =>
  exchanges.map(({ text, result, accesses }) =>
    [`${text} -> ${result}`, ...accesses.map(({ name, writes }) => `${writes ? 'writes' : 'reads'} ${name}`)].join('; '),
  );

const ready = message('Z', 'I');
const sync = message('S');
const execute = message('E', '\0', int(4, 0));
const bind = (name: string, id: number): Buffer => message('B', `\0${name}\0`, int(2, 1, 1, 1), sized(int(4, id)), int(2, 1, 1));
const column = (name: string, type: number): Buffer =>
  join(`${name}\0`, int(4, 0), int(2, 0), int(4, type), int(2, 0), int(4, 0), int(2, 0));
const error = (code: string, text: string): Buffer => message('E', `SERROR\0C${code}\0M${text}\0\0`);

const postgres: readonly Turn[] = [
  [int(4, 8, 80_877_103), join('N')],
  [startup('postgres'), join(message('R', int(4, 0)), ready)],
  // As postgres.js does it: the types come from the server, and later executions only name the statement.
  [
    join(message('P', 's1\0UPDATE t SET n = n + 1 WHERE id = $1 RETURNING n\0', int(2, 0)), message('D', 'Ss1\0'), message('H')),
    join(message('1'), message('t', int(2, 1), int(4, 23)), message('T', int(2, 1), column('n', 20))),
  ],
  [
    join(bind('s1', 7), execute, sync, bind('s1', 8), execute, sync),
    join(
      message('2'),
      message('D', int(2, 1), sized(int(8, 300))),
      message('C', 'UPDATE 1\0'),
      ready,
      message('2'),
      message('C', 'UPDATE 0\0'),
      ready,
    ),
  ],
  [join(bind('s1', 1), execute, bind('s1', 2), execute, sync), join(message('2'), error('40P01', 'deadlock detected'), ready)],
  [join(message('P', 's2\0SELECT 1 FROM missing\0', int(2, 0)), message('D', 'Ss2\0'), message('H')), error('42P01', 'no such table')],
  [sync, ready],
  [message('Q', 'COMMIT\0'), join(message('C', 'ROLLBACK\0'), ready)],
  [message('Q', 'DELETE FROM t\0'), join()],
];

const command = (...words: readonly string[]): string =>
  `*${words.length}\r\n${words.map((word) => `$${word.length}\r\n${word}\r\n`).join('')}`;

const redis: readonly Turn[] = [
  [join(command('auth', 'secret'), command('set', 'lock', 'a\r\nb', 'NX')), join('+OK\r\n$-1\r\n')],
  [
    join(command('MULTI'), command('INCR', 'n'), command('MGET', 'a', 'b'), command('EXEC')),
    join('+OK\r\n+QUEUED\r\n+QUEUED\r\n*2\r\n:5\r\n*2\r\n$1\r\nx\r\n_\r\n'),
  ],
  [join(command('EVAL', 'return 1', '2', 'a', 'b', 'argument')), join('>2\r\n$10\r\ninvalidate\r\n_\r\n:1\r\n')],
  [
    join(command('SUBSCRIBE', 'c', 'd'), command('PING')),
    join(command('subscribe', 'c'), command('subscribe', 'd'), command('message', 'c', 'hi'), '+PONG\r\n'),
  ],
];

describe('the decoders', () => {
  it('read named statements of PostgreSQL with binary values, pipelining and errors', () => {
    expect(lines(decoded(new PostgresDecoder(), postgres))).toEqual([
      'UPDATE t SET n = n + 1 WHERE id = 7 RETURNING n -> 1 row changed: n = 300; writes t',
      'UPDATE t SET n = n + 1 WHERE id = 8 RETURNING n -> no rows changed; reads t',
      'UPDATE t SET n = n + 1 WHERE id = 1 RETURNING n -> error 40P01: deadlock detected; writes t',
      'UPDATE t SET n = n + 1 WHERE id = 2 RETURNING n -> skipped after an error',
      'SELECT 1 FROM missing -> error 42P01: no such table; reads missing',
      'COMMIT -> rolled back',
      'DELETE FROM t -> null; writes t',
    ]);
  });

  it('read the keys of Redis commands, transactions and scripts, and no password', () => {
    expect(lines(decoded(new RedisDecoder(), redis))).toEqual([
      'AUTH -> OK',
      'SET lock a b NX -> nil; reads lock',
      'MULTI -> OK',
      'INCR n -> 5; writes n',
      'MGET a b -> [x, nil]; reads a; reads b',
      'EXEC -> [5, [x, nil]]',
      'EVAL <script> 2 a b argument -> 1; writes a; writes b',
      'SUBSCRIBE c d -> [subscribe, c]',
      'PING -> PONG',
    ]);
  });

  it('read an HTTP request whose body comes later, without its headers', () => {
    const turns: Turn[] = [
      [join('POST /a HTTP/1.1\r\nauthorization: secret\r\ncontent-length: 8\r\n\r\n'), join('HTTP/1.1 100 Continue\r\n\r\n')],
      [join('{"é":1}'), join('HTTP/1.1 502 Bad Gateway\r\ntransfer-encoding: chunked\r\n\r\n2\r\nno\r\n0\r\n\r\n')],
    ];
    expect(decoded(new HttpDecoder(), turns)).toMatchObject([{ text: 'POST /a {"é":1}', result: '502 no', failed: true, accesses: [] }]);
  });

  it('give the counts and the errors of SQL as fields', () => {
    const fields = decoded(new PostgresDecoder(), postgres).map(({ rowCount, changedRows, error }) => [rowCount, changedRows, error]);
    expect(fields.slice(0, 3)).toEqual([
      [1, 1, undefined],
      [0, 0, undefined],
      [undefined, undefined, { code: '40P01', message: 'deadlock detected' }],
    ]);
  });

  it('report a row count for a read with a client-side row limit, but not for a write with that limit', () => {
    const limited = (sql: string): Turn => [
      join(message('P', `\0${sql}\0`, int(2, 0)), bind('', 7), message('E', '\0', int(4, 1)), sync),
      join(message('1'), message('2'), message('D', int(2, 1), sized(int(8, 300))), message('s'), ready),
    ];
    const turns = [...postgres.slice(0, 2), ...['SELECT n FROM t WHERE id = $1', 'UPDATE t SET n = $1 RETURNING n'].map(limited)];
    expect(decoded(new PostgresDecoder(), turns).map(({ rowCount }) => rowCount)).toEqual([1, undefined]);
    const [sent, received] = limited('SELECT n FROM t WHERE id = $1');
    const batch: Turn = [sent, join(received.subarray(0, 10), message('D', int(2, 1), sized(int(8, 1))), received.subarray(10))];
    expect(decoded(new PostgresDecoder(), [...postgres.slice(0, 2), batch])).toMatchObject([{ rowCount: undefined, failed: false }]);
  });

  it('give the commands, replies and errors of Redis as fields, without a password', () => {
    const turns: Turn[] = [...redis.slice(0, 2), [join(command('lpush', 'n', 'x')), join('-WRONGTYPE not a list\r\n')]];
    const exchanges = decoded(new RedisDecoder(), turns);
    expect(exchanges).toMatchObject([
      { command: 'AUTH', args: [], reply: 'OK' },
      { command: 'SET', args: ['lock', 'a b', 'NX'], reply: null },
      { command: 'MULTI' },
      { command: 'INCR', reply: '5' },
      { command: 'MGET', reply: ['x', null] },
      { command: 'EXEC' },
      { command: 'LPUSH', error: { code: 'WRONGTYPE', message: 'WRONGTYPE not a list' } },
    ]);
    expect(exchanges.filter(hasFoundNothing).map((exchange) => exchange.command)).toEqual(['SET']);
  });

  it('give effects that do not depend on the texts for people', () => {
    const http: Turn[] = ['POST /orders/17/pay?now', 'GET /orders', 'HEAD /orders'].map((line) => [
      join(`${line} HTTP/1.1\r\n\r\n`),
      join('HTTP/1.1 204 No Content\r\n\r\n'),
    ]);
    const exchanges = [
      ...decoded(new PostgresDecoder(), [postgres[1] as Turn, [message('Q', 'DELETE FROM t\0'), join(message('C', 'DELETE 3\0'), ready)]]),
      ...decoded(new RedisDecoder(), [[join(command('SET', 'cart:17', 'x')), join('+OK\r\n')]]),
      ...decoded(new HttpDecoder(), http),
    ];
    expect(exchanges.flatMap((exchange) => effectsOf({ ...exchange, text: 'reworded', result: 'reworded' }))).toEqual([
      { kind: 'changed', place: 't', count: 3 },
      { kind: 'stored', place: 'cart:#', count: 1 },
      { kind: 'called', place: '/orders/#/pay', count: 1 },
    ]);
  });

  describe.each([
    ['PostgreSQL', PostgresDecoder, postgres],
    ['Redis', RedisDecoder, redis],
  ] as const)('of %s', (_, Decoder, turns) => {
    it('give the same exchanges wherever the bytes are cut', () => {
      const whole = lines(decoded(new Decoder(), turns));
      const sizes = fc.array(fc.integer({ min: 1, max: 40 }), { minLength: 1 });
      fc.assert(
        fc.property(sizes, (cuts) => void expect(lines(decoded(new Decoder(), turns, cuts))).toEqual(whole)),
        { seed: 1 },
      );
    });

    it('end on damaged bytes, with a RangeError at worst', () => {
      const property = fc.property(
        fc.nat(turns.length - 1),
        fc.nat(1),
        fc.nat(200),
        fc.uint8Array({ maxLength: 4 }),
        (turn, side, at, bytes) => {
          const damaged = turns.map((both, i) =>
            both.map((data, j) =>
              i === turn && j === side ? join(data.subarray(0, at % (data.length + 1)), Buffer.from(bytes), data) : data,
            ),
          );
          try {
            decoded(new Decoder(), damaged as unknown as Turn[]);
          } catch (thrown) {
            expect(thrown).toBeInstanceOf(RangeError);
          }
        },
      );
      fc.assert(property, { seed: 1, numRuns: 300 });
    });
  });
});
