/** The chat and the shared text while their processes are killed (kill -9) at any moment: nothing is lost, doubled or in another order. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { Random } from '../../src/base/core/index.ts';
import { folder, freePort, terminal } from '../support/terminals.ts';

const STEPS = 25;
const PATIENCE_MS = 90_000;

it('a chat of three people', { timeout: 600_000 }, async () => {
  const random = new Random(1, 'chat');
  const port = await freePort();
  const words = { anna: ['--listen', port], ben: ['--connect', port], carla: ['--connect', port] };
  const names = Object.keys(words) as (keyof typeof words)[];
  const open = (name: keyof typeof words, ...more: readonly string[]) => terminal('chat/chat.ts', name, ...more);
  const chats = new Map(names.map((name) => [name, open(name, ...words[name])]));
  const messages = (out = '') => [...out.matchAll(/^(\w+: \w+)(?: \(written earlier\))?$/gm)].map(([, line]) => line);
  const said: string[] = [];
  for (let i = 0; i < STEPS; i++) {
    const name = random.pick(names);
    chats.get(name)?.type(`m${i}`);
    said.push(`${name}: m${i}`);
    // Somebody else has it, so it is saved.
    await chats.get(names[(names.indexOf(name) + 1) % names.length] as keyof typeof words)?.shows(`${name}: m${i}`);
    if (random.below(4) > 0) continue;
    const killed = random.pick(names);
    await chats.get(killed)?.end('SIGKILL');
    chats.set(killed, open(killed, ...words[killed]));
  }
  for (const chat of chats.values())
    await expect.poll(() => messages(chat.out()).sort(), { timeout: PATIENCE_MS }).toEqual([...said].sort());
  for (const chat of chats.values()) await chat.end('SIGINT');
  const alone = names.map((name) => open(name));
  for (const chat of alone) await expect.poll(() => messages(chat.out()), { timeout: PATIENCE_MS }).toHaveLength(STEPS);
  for (const chat of alone) expect(messages(chat.out())).toEqual(messages(alone[0]?.out()));
});

it('a text in two files', { timeout: 600_000 }, async () => {
  const random = new Random(1, 'text');
  const port = await freePort();
  const words = { 'a.txt': ['--listen', port], 'b.txt': ['--connect', port] };
  const files = Object.keys(words) as (keyof typeof words)[];
  const read = (file: string): string => (existsSync(join(folder, file)) ? readFileSync(join(folder, file), 'utf8') : '');
  const open = (file: keyof typeof words) => terminal('text/text.ts', file, ...words[file]);
  const lines = ['first'];
  writeFileSync(join(folder, 'a.txt'), 'first\n');
  const editors = new Map(files.map((file) => [file, open(file)]));
  await expect.poll(() => read('b.txt'), { timeout: PATIENCE_MS }).toBe('first\n');
  for (let i = 0; i < STEPS; i++) {
    const file = random.pick(files);
    await editors.get(file)?.end('SIGKILL');
    const present = read(file).split(/(?<=\n)/);
    writeFileSync(join(folder, file), present.toSpliced(random.below(present.length + 1), 0, `line${i}\n`).join(''));
    lines.push(`line${i}`);
    editors.set(file, open(file));
    await sleep(random.below(1500));
  }
  const both = () => files.map((file) => read(file).split('\n').filter(Boolean).sort());
  await expect.poll(both, { timeout: PATIENCE_MS }).toEqual([[...lines].sort(), [...lines].sort()]);
  expect(read('a.txt')).toBe(read('b.txt'));
});
