import { type ChildProcess, spawn } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { connect, type Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { Random } from '../../../../../base/core/index.ts';
import { findBinary } from '../../../../../clusters/adapters/index.ts';
import { loopbackPorts } from '../../../../../clusters/nemesis/index.ts';
import { blockingCommands } from './blocking-commands.ts';
import { commands } from './commands.ts';
import { createRedis } from './server.ts';
import { sessionCommands } from './session-commands.ts';

/**
 * What is said, by command. `?a|b` is left out or one of these, `a+b` are two words, `a*` comes once or more. Small letters
 * are drawn: k(ey), v(alue), f(ield), n(umber), s(core), and times from now on in s and ms (e, p).
 */
const SYNTAX = `
DEL k*
UNLINK k*
EXISTS k*
KEYS g
SCAN 0 COUNT 1000 ?MATCH+g
EXPIRE k e ?NX
PEXPIRE k p ?NX
TTL k
PTTL k
PERSIST k
FLUSHDB ?ASYNC
GET k
SET k v ?NX|XX|KEEPTTL ?GET ?EX+e|PX+p|KEEPTTL
SETNX k v
SETEX k e v
PSETEX k p v
GETSET k v
GETDEL k
MGET k*
MSET k v ?k+v
INCR k
DECR k
INCRBY k n|v
DECRBY k n|v
HSET k f v ?f+v|f
HMSET k f v ?f+v|f
HSETNX k f v
HGET k f
HMGET k f*
HGETALL k
HKEYS k
HVALS k
HLEN k
HEXISTS k f
HDEL k f*
HINCRBY k f n|v
LPUSH k v*
RPUSH k v*
LPOP k ?n
RPOP k ?n
LMOVE k k LEFT|RIGHT|v LEFT|RIGHT
RPOPLPUSH k k
LLEN k
LRANGE k n n
LTRIM k n n
LREM k n v
SADD k f*
SREM k f*
SCARD k
SISMEMBER k f
SMEMBERS k
ZADD k ?NX s f ?s+f|s
ZINCRBY k s f
ZREM k f*
ZCARD k
ZSCORE k f
ZRANK k f
ZREVRANK k f
ZCOUNT k b b
ZRANGE k n n ?REV ?WITHSCORES
ZREVRANGE k n n ?WITHSCORES
ZRANGEBYSCORE k b b ?WITHSCORES ?LIMIT+n+n
ZREMRANGEBYSCORE k b b
ZPOPMIN k
PING ?v
SELECT 0|0|0|1|16
FLUSHALL
MULTI
EXEC
EXEC
DISCARD
WATCH k*
UNWATCH
PUBLISH f v
EVAL unlock 1 k v
EVAL extend 1 k v p
EVALSHA f 0
`;

const UNLOCK = 'if redis.call("get",KEYS[1]) == ARGV[1] then\n  return redis.call("del",KEYS[1])\nelse\n  return 0\nend';
const EXTEND = "if redis.call('GET', KEYS[1]) == ARGV[1] then return redis.call('PEXPIRE', KEYS[1], ARGV[2]); else return 0; end";

/** Long enough that a slow test changes nothing that is compared. */
const AGE_S = 100_000;

function draw(random: Random): readonly string[] {
  const drawn: { readonly [letter: string]: () => string } = {
    k: () => random.pick(['a', 'b', 'c', 'd', 'e']),
    v: () => random.pick(['1', '7', '-2', 'one', '', 'é', '9223372036854775807', '1.5', '\r\n']),
    f: () => random.pick(['x', 'y', 'z', '1', '2']),
    n: () => String(random.between(-3, 4)),
    s: () => random.pick(['1', '2', '-0.5', '2.25', 'inf', '-inf', 'x', '1e3']),
    b: () => random.pick(['1', '(1', '2', '(2.25', '-inf', '+inf', 'x']),
    g: () => random.pick(['*', '?', '[a-c]', '[^xy]', 'x*', '\\*', '[1-2]', 'é']),
    e: () => String(AGE_S * random.between(-1, 3)),
    p: () => String(1000 * AGE_S * random.between(-1, 3)),
    unlock: () => UNLOCK,
    extend: () => EXTEND,
  };
  const words = (token: string): readonly string[] => {
    if (token.startsWith('?')) return random.below(2) === 0 ? [] : words(token.slice(1));
    if (token.length > 1 && token.endsWith('*'))
      return Array.from({ length: random.between(1, 3) }, () => words(token.slice(0, -1))).flat();
    return random
      .pick(token.split('|'))
      .split('+')
      .map((word) => drawn[word]?.() ?? word);
  };
  return random.pick(SYNTAX.trim().split('\n')).split(' ').flatMap(words);
}

type Told = string | readonly Told[];

/** One answer from `at` on; null: it is not complete. */
function parse(bytes: string, at: number): { readonly told: Told; readonly next: number } | null {
  const end = bytes.indexOf('\r\n', at);
  if (end < 0) return null;
  const [mark, line] = [bytes.slice(at, at + 1), bytes.slice(at + 1, end)];
  if (mark === '$' && line !== '-1') {
    const next = end + 4 + Number(line);
    return bytes.length < next ? null : { told: bytes.slice(end, next - 2), next };
  }
  if (!'*%~>'.includes(mark) || line === '-1') return { told: mark + line, next: end + 2 };
  const items: Told[] = [];
  let next = end + 2;
  for (let left = Number(line) * (mark === '%' ? 2 : 1); left > 0; left--) {
    const item = parse(bytes, next);
    if (item === null) return null;
    items.push(item.told);
    next = item.next;
  }
  return { told: [mark, ...items], next };
}

/** What is answered until the server closes the connection. */
class Client {
  readonly #socket: Socket;
  #heard = '';
  readonly #closed: Promise<void>;

  constructor(port: number) {
    this.#socket = connect(port, '127.0.0.1');
    this.#socket.on('data', (data) => {
      this.#heard += data.toString('latin1');
    });
    this.#closed = new Promise((resolve) => this.#socket.on('close', () => resolve()));
  }

  say(...requests: readonly (readonly string[])[]): void {
    const texts = requests.map(
      (words) => `*${words.length}\r\n${words.map((word) => `$${Buffer.byteLength(word)}\r\n${word}\r\n`).join('')}`,
    );
    this.#socket.write(texts.join(''));
  }

  /** Waits until it has heard so many answers. */
  async hears(count: number): Promise<void> {
    while (this.#told().length < count) await sleep(1);
  }

  #told(): readonly Told[] {
    const told: Told[] = [];
    for (let found = parse(this.#heard, 0); found !== null; found = parse(this.#heard, found.next)) told.push(found.told);
    return told;
  }

  async end(): Promise<readonly Told[]> {
    this.say(['QUIT']);
    await this.#closed;
    return this.#told();
  }
}

const UNORDERED = /^(KEYS|SCAN|SMEMBERS)$/;

/** About how long a key lasts, from the answer to TTL or PTTL. */
function ageIn(command: string, answer: string): number {
  const time = Number(answer.slice(1));
  return time < 0 ? time : Math.round(time / AGE_S / (command === 'PTTL' ? 1000 : 1));
}

/** Without what Redis leaves open (the order in a set), what takes time, and which of two mistakes is named. */
function comparable(told: Told, command = ''): unknown {
  if (typeof told !== 'string') {
    const items = told.map((item) => comparable(item, command));
    return UNORDERED.test(command) ? items.map((item) => JSON.stringify(item)).sort() : items;
  }
  if (told.startsWith('-') && /^-[A-Z]+ /.test(told)) return 'an error';
  return /^P?TTL$/.test(command) ? ageIn(command, told) : told;
}

/** Each command with its answer; in that of a transaction, each answer as its command's. */
function inOrder(requests: readonly (readonly string[])[], told: readonly Told[]): unknown {
  let queued: string[] = [];
  return told.map((one, i) => {
    const words = requests[i] ?? [];
    const [command = ''] = words;
    if (one === '+QUEUED') queued.push(command);
    if (command === 'MULTI' && one === '+OK') queued = [];
    if (command === 'EXEC' && typeof one !== 'string') return [words, one.slice(1).map((item, at) => comparable(item, queued[at]))];
    return [words, comparable(one, command)];
  });
}

/** Errors, without what depends on the script in which they happened. */
const errorsIn = (told: readonly Told[]): readonly string[] =>
  told.flat(2).flatMap((one) => (typeof one === 'string' && /^-[A-Z]+ /.test(one) ? [one.replace(/ script: .*/, '')] : []));

const all = [...Object.keys(commands), ...Object.keys(sessionCommands), ...Object.keys(blockingCommands)];
const binary = findBinary({ binary: 'redis-server', package: 'redis-server' });

describe.skipIf(binary === null)(`beside a real Redis${binary === null ? ' (not tested: no redis-server)' : ''}`, () => {
  const ports = loopbackPorts();
  const ours = createRedis((_, what) => {
    throw new Error(what);
  });
  let real: ChildProcess;
  let addresses: readonly [real: number, ours: number];

  beforeAll(async () => {
    addresses = [await ports.take(), await ports.take()];
    real = spawn(binary as string, ['--port', String(addresses[0]), '--bind', '127.0.0.1', '--save', ''], { stdio: 'ignore' });
    await new Promise<void>((resolve) => ours.listen(addresses[1], '127.0.0.1', resolve));
    for (let up = false; !up; ) {
      await sleep(20);
      up = await new Promise<boolean>((resolve) => {
        const socket = connect(addresses[0], '127.0.0.1', () => resolve(true)).on('error', () => resolve(false));
        socket.unref();
      });
    }
  });

  afterAll(async () => {
    real.kill();
    ours.close();
    await ports.close();
  });

  it.each([2, 3])('the same commands are answered alike: RESP %i', async (protocol) => {
    const errors = [new Set<string>(), new Set<string>()] as const;
    for (let seed = 1; seed <= 40; seed++) {
      const random = new Random(seed, 'redis', protocol);
      const requests = Array.from({ length: 250 }, () => draw(random));
      const answers: unknown[] = [];
      for (const [i, port] of addresses.entries()) {
        const client = new Client(port);
        client.say(['FLUSHALL'], ['HELLO', String(protocol)], ...requests);
        const told = (await client.end()).slice(2);
        for (const error of errorsIn(told)) errors[i as 0 | 1].add(error);
        answers.push(inOrder(requests, told));
      }
      expect([seed, answers[1]]).toEqual([seed, answers[0]]);
    }
    expect([...errors[1]].filter((error) => !errors[0].has(error))).toEqual([]);
  });

  /** Who says what, one after another: each line is answered before the next one, by so many answers to each client. */
  it.each([
    ['a watched key that another client changes', ['a: WATCH k > a', 'b: SET k 1 > b', 'a: MULTI > a', 'a: GET k > a', 'a: EXEC > a']],
    [
      'a watched key that nobody changes',
      ['a: WATCH k > a', 'b: SET l 1 > b', 'b: SADD k > b', 'a: MULTI > a', 'a: SET k 2 > a', 'a: EXEC > a'],
    ],
    [
      'a watched key that is removed and made again',
      ['b: SET k 1 > b', 'a: WATCH k > a', 'b: DEL k > b', 'b: SET k 1 > b', 'a: MULTI > a', 'a: EXEC > a'],
    ],
    [
      'channels',
      [
        'a: SUBSCRIBE c d > aa',
        'b: PSUBSCRIBE c* > b',
        'b: SUBSCRIBE c > b',
        'c: PUBLISH c hello > abbc',
        'a: PING > a',
        'a: UNSUBSCRIBE d c > aa',
      ],
    ],
    [
      'channels that were left',
      ['a: SUBSCRIBE c > a', 'a: GET k > a', 'a: UNSUBSCRIBE c > a', 'a: GET k > a', 'b: PUBLISH c hello > b', 'a: PUNSUBSCRIBE > a'],
    ],
    ['who waits first is served first', ['a: BLPOP k l 0 >', 'b: BRPOP k 0 >', 'c: RPUSH k 1 2 3 > abc', 'c: LRANGE k 0 -1 > c']],
    ['waiting within a transaction', ['a: MULTI > a', 'a: BLPOP k 0 > a', 'a: BRPOPLPUSH k l 0 > a', 'a: EXEC > a']],
    [
      'what one takes another waits for',
      ['a: BLMOVE k l LEFT RIGHT 0 >', 'b: BRPOPLPUSH l m 0 >', 'c: LPUSH k 1 > abc', 'c: LRANGE m 0 -1 > c'],
    ],
    ['a member at random', ['a: SADD k x > a', 'a: SPOP k > a', 'a: SPOP k > a']],
    ['waiting in vain', ['a: BLPOP k 0.01 > a', 'a: BRPOPLPUSH k l 0.01 > a', 'a: BLPOP k -1 > a', 'a: BLPOP k x > a']],
    ['waiting for a list where there is none', ['b: SET k 1 > b', 'a: BLPOP k 0 > a', 'a: BLMOVE l k LEFT RIGHT 0.01 > a']],
    ['what is said while one waits comes later', ['a: BLPOP k 0 >', 'a: SET l 1 >', 'b: GET l > b', 'b: LPUSH k 1 > aab', 'b: GET l > b']],
    [
      'names and versions',
      [
        'a: CLIENT MAINT_NOTIFICATIONS ON > a',
        'a: CLIENT SETNAME me > a',
        'a: CLIENT GETNAME > a',
        'a: HELLO 4 > a',
        'a: AUTH default any > a',
        'a: HELLO 2 SETNAME you > a',
        'a: CLIENT GETNAME > a',
      ],
    ],
    ['a script by its hash', ['a: SCRIPT LOAD return > a']],
  ])('%s', async (_, lines) => {
    for (const protocol of ['2', '3']) {
      const told: unknown[] = [];
      for (const port of addresses) {
        const clients = new Map(['a', 'b', 'c'].map((name) => [name, { client: new Client(port), answers: 2 }]));
        for (const { client } of clients.values()) {
          client.say(['FLUSHALL'], ['HELLO', protocol]);
          await client.hears(2);
        }
        for (const line of lines) {
          const [, name = '', words = '', heard = ''] = /^(.): (.*) >(.*)$/.exec(line) ?? [];
          clients.get(name)?.client.say(words.split(' '));
          for (const who of heard.trim()) (clients.get(who) as { answers: number }).answers++;
          for (const { client, answers } of clients.values()) await client.hears(answers);
          // Who waits has no answer that could be waited for.
          if (heard === '') await sleep(20);
        }
        const all = await Promise.all([...clients.values()].map(({ client }) => client.end()));
        // Which connection it is, and to which version, is their own.
        const own = /(id|version)",":?[\d.]+"/g;
        told.push(JSON.parse(JSON.stringify(all.map((answers) => answers.slice(2))).replace(own, '$1"')));
      }
      expect(told[1]).toEqual(told[0]);
    }
  });

  it('every command was compared', () => {
    const text = readFileSync(import.meta.filename, 'utf8');
    // It says something else each time.
    const compared = (name: string): boolean => name === 'INFO' || new RegExp(`(^|: |\\[')${name}\\b`, 'm').test(text);
    expect(all.filter((name) => !compared(name))).toEqual([]);
  });
});

it('the guide lists every command', () => {
  const guide = readFileSync(new URL('../../../../../../docs/reference/service-databases.md', import.meta.url), 'utf8');
  const redis = guide.split(/^### /m).find((section) => section.startsWith('The stand-in for Redis')) ?? '';
  const table = redis.match(/^\| .*`[A-Z]+`.*\|$/gm) ?? [];
  expect(table.flatMap((row) => row.match(/(?<=`)[A-Z]+(?=`)/g) ?? []).sort()).toEqual([...all, 'LOAD'].sort());
});
