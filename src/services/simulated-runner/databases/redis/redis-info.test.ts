import { expect, it } from 'vitest';
import { InfoFilter } from './redis-info.ts';

const bulk = (text: string, type = '$'): string => `${type}${text.length}\r\n${text}\r\n`;
const INFO = '# Memory\r\nused_memory:912\r\nexecutable:/usr/bin/redis\r\nmaxmemory_policy:noeviction\r\n';
const KEPT = '# Memory\r\nused_memory:0\r\nmaxmemory_policy:noeviction\r\n';

it.each([
  ['$', '', '*1\r\n$4\r\nINFO\r\n'],
  ['=', 'txt:', 'GET k\r\ninfo memory\r\n'],
])('the filter takes the machine out of an answer to INFO (%s), and leaves other values alone', (type, format, request) => {
  const filter = new InfoFilter();
  const reply = (text: string): string => filter.reply(Buffer.from(text)).toString();
  expect(reply(bulk(INFO))).toBe(bulk(INFO));
  filter.request(Buffer.from(request));
  expect(reply(`+OK\r\n${bulk(format + INFO, type)}${bulk(INFO)}`)).toBe(`+OK\r\n${bulk(format + KEPT, type)}${bulk(INFO)}`);
});
