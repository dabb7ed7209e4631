import { expect, it } from 'vitest';
import { Random } from '../../../../base/core/index.ts';
import { segments } from '../../run/segment-words.ts';
import { Life } from '../process/life.ts';
import { Connection, type End } from './connection.ts';
import { Host } from './host.ts';
import { NOTHING, type Segment } from './segment.ts';

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);
const piece = (data: string): Segment => ({
  kind: 'data',
  fromOpener: true,
  life: 1,
  takenBy: 1,
  port: 2,
  target: 3,
  number: 1,
  data: bytes(data),
});

it('a connection over links that lose, copy and reorder gives every piece once and in order', () => {
  for (let seed = 1; seed <= 50; seed++) {
    const random = new Random(seed);
    const life = new Life('link', {}, seed, 0);
    const heard: string[] = [];
    const ends: Connection[] = [];
    const send = (to: number, segment: Segment): void => {
      const arrive = (): void => {
        ends[to]?.receive(segment);
        if (segment.kind === 'open' && !isTaken) taker.say('opened');
        isTaken ||= segment.kind === 'open';
      };
      for (let copies = random.below(3); copies > 0; copies--) life.schedule(random.below(50_000), arrive);
    };
    let isTaken = false;
    const name = { life: 1, takenBy: 1, port: 2, target: 3 };
    const over = (): void => undefined;
    for (const [i, peer] of [1, 0].entries()) ends.push(new Connection(life, peer, { ...name, fromOpener: i === 0 }, send, over));
    const [opener, taker] = ends as [Connection, Connection];
    const sent = Array.from({ length: 20 }, (_, i) => `${i}`);
    const said = (): void => {
      for (const text of sent) opener.say('data', bytes(text));
      opener.say('end');
    };
    opener.end = { opened: said, arrived: () => undefined, lost: (why) => heard.push(why) };
    taker.end = {
      opened: () => undefined,
      arrived: (data) => heard.push(data === null ? 'end' : new TextDecoder().decode(data)),
      lost: (why) => heard.push(why),
    };
    opener.say('open');
    for (let due = life.runDue(); due < 600_000_000; due = life.runDue()) life.nowUs = due;
    expect([seed, heard]).toEqual([seed, [...sent, 'end']]);
  }
});

it('a request that a host has heard is not heard again by its next life', () => {
  const heard: string[] = [];
  const names = new Map([1, 2].map((id) => [`n${id}`, id]));
  const lives = [1, 2, 3].map((seed) => new Life(`life ${seed}`, {}, seed, 0));
  /** What the opener sent: all of it arrives again, later. */
  const sent: Segment[] = [];
  let hosts: Host[] = [];
  const host = (id: number, life: Life): Host =>
    new Host(id, names, life, (to, segment) => {
      if (id === 1) sent.push(segment);
      hosts[to - 1]?.receive(id, segment);
    });
  const [opener, first, second] = [host(1, lives[0] as Life), host(2, lives[1] as Life), host(2, lives[2] as Life)] as const;
  for (const taker of [first, second])
    taker.listen(
      80,
      (connection) => {
        const arrived = (data: Uint8Array | null): void => void heard.push(new TextDecoder().decode(data ?? NOTHING));
        connection.end = { opened: () => undefined, arrived, lost: (why) => heard.push(`taker: ${why}`) };
      },
      false,
    );
  hosts = [opener, first];
  const asks: End = { opened: () => undefined, arrived: () => undefined, lost: (why) => heard.push(why) };
  opener.connect(2, 5, 80, asks).say('data', bytes('PUT'));
  expect(heard).toEqual(['PUT']);
  hosts = [opener, second];
  for (const segment of [...sent]) second.receive(1, segment);
  expect(heard).toEqual(['PUT', 'taker: reset', 'reset']);
});

it('a connection that nobody answers is given up after two minutes', () => {
  const life = new Life('alone', {}, 1, 0);
  const heard: string[] = [];
  const connection = new Connection(
    life,
    2,
    { fromOpener: true, life: 1, takenBy: 0, port: 2, target: 3 },
    () => undefined,
    () => undefined,
  );
  connection.end = { opened: () => undefined, arrived: () => undefined, lost: (why) => heard.push(`${why} after ${life.nowUs / 1e6} s`) };
  connection.say('open');
  for (let due = life.runDue(); due < Number.POSITIVE_INFINITY; due = life.runDue()) life.nowUs = due;
  expect(heard).toEqual(['timeout after 127 s']);
});

it.each([
  ['PUT /notes/1 HTTP/1.1\r\nhost: n1\r\n\r\n{"a":1}', 'PUT /notes/1 {"a":1}'],
  ['HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nab\r\n1\r\nc\r\n0\r\n\r\n', '200 abc'],
  ['HTTP/1.1 404 Not Found\r\n\r\n', '404'],
  ['the rest of a\nbody', '... the rest of a body'],
  [`GET /${'a'.repeat(200)} HTTP/1.1\r\n\r\n`, `GET /${'a'.repeat(92)}...`],
])('%j is told as %j', (data, told) => {
  expect(segments.render(piece(data))).toBe(told);
});
