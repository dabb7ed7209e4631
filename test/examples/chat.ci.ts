import { expect, it } from 'vitest';
import { freePort, terminal } from '../support/terminals.ts';

function start(...words: string[]) {
  const chat = terminal('chat/chat.ts', ...words);
  const messages = () => [...chat.out().matchAll(/^\w+: .*?(?= \(written earlier\)$|$)/gm)].map(([line]) => line);
  return { ...chat, messages, has: (count: number) => expect.poll(() => messages().length, { timeout: 60_000 }).toBe(count) };
}

it('messages written while nobody is there arrive later, each once, in one order', async () => {
  const port = await freePort();
  const anna = start('anna', '--listen', port);
  const ben = start('ben', '--connect', port);
  ben.type('milk?');
  await anna.has(1);
  anna.type('yes');
  await ben.has(2);
  expect(ben.messages()).toEqual(['ben: milk?', 'anna: yes']);
  await ben.shows('(anna is here)');
  await ben.shows('(anna has all you wrote)');
  await anna.end('SIGKILL');
  for (const line of ['how much?', 'hello?']) ben.type(line);
  await ben.has(4);
  const again = start('anna', '--listen', port);
  again.type('two');
  await again.has(5);
  await ben.has(5);
  await Promise.all([again.end('SIGINT'), ben.end('SIGINT')]);
  const [one, other] = [start('anna'), start('ben')];
  await one.has(5);
  await other.has(5);
  expect(one.messages()).toEqual(other.messages());
  expect(one.messages().slice(0, 2)).toEqual(['ben: milk?', 'anna: yes']);
});
