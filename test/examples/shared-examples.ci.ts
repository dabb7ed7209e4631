import { appendFileSync, existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { folder, freePort, terminal } from '../support/terminals.ts';

it('the leaderboard has the best score of each player, also of a device that was alone', { timeout: 180_000 }, async () => {
  const port = await freePort();
  const door = terminal('leaderboard/scores.ts', 'door', '--connect', port);
  door.type(`eve ${'9'.repeat(400)}`);
  door.type('anna 100');
  door.type('carla 90');
  await door.shows('1. anna 100   2. carla 90');
  await expect.poll(door.err).toContain('up to 15 digits');
  const hall = terminal('leaderboard/scores.ts', 'hall', '--listen', port);
  for (const line of ['anna 80', 'dan 100', 'ben 90']) hall.type(line);
  for (const device of [door, hall]) await device.shows('1. anna 100   1. dan 100   3. ben 90   3. carla 90');
  const second = terminal('leaderboard/scores.ts', 'hall');
  expect(await second.ended).toBe(2);
  expect(second.err()).toMatch(/^LC_FILE: .*hall\.scores is open in process \d+: a replica has one process at a time\n$/);
});

it('a text that two people edit has all edits, also those that were made while the program did not run', { timeout: 180_000 }, async () => {
  const port = await freePort();
  const [anna, ben] = ['anna.txt', 'ben.txt'].map((name) => join(folder, name)) as [string, string];
  const both = (text: string) =>
    expect
      .poll(() => [anna, ben].map((file) => (existsSync(file) ? readFileSync(file, 'utf8') : '')), { timeout: 60_000 })
      .toEqual([text, text]);
  writeFileSync(anna, 'milk\n');
  const near = terminal('text/text.ts', 'anna.txt', '--listen', port);
  const far = terminal('text/text.ts', 'ben.txt', '--connect', port);
  await both('milk\n');
  await far.end('SIGKILL');
  writeFileSync(ben, 'beer\nmilk 😀\n');
  appendFileSync(anna, 'bread\n');
  terminal('text/text.ts', 'ben.txt', '--connect', port);
  await both('beer\nmilk 😀\nbread\n');
  await near.end('SIGINT');
});

it('a text file that is not UTF-8 is refused and left as it is', async () => {
  const bytes = Buffer.from('Zoë\n', 'latin1');
  writeFileSync(join(folder, 'latin.txt'), bytes);
  const editor = terminal('text/text.ts', 'latin.txt');
  expect([await editor.ended, editor.err()]).toEqual([2, 'latin.txt is not UTF-8: convert it, and start again\n']);
  expect(readFileSync(join(folder, 'latin.txt'))).toEqual(bytes);
});
