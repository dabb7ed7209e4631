import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { type AddressInfo, connect, createServer } from 'node:net';
import { afterAll, expect, it } from 'vitest';
import { simulateProgram } from '../../search/simulate-program.ts';
import { answersOf, createFolder, folder } from '../../testing.ts';

afterAll(createFolder());

async function firedTimers(): Promise<readonly string[]> {
  const fired: string[] = [];
  const sleep = () => new Promise((resolve) => setTimeout(resolve, 20));
  const [cleared, elapsed] = ['cleared', 'elapsed'].map((name) => setTimeout(() => fired.push(name), 1));
  clearTimeout(cleared);
  await sleep();
  for (const timer of [cleared, elapsed]) timer?.refresh();
  const server = createServer((peer) => peer.resume()).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const socket = connect((server.address() as AddressInfo).port, '127.0.0.1').on('timeout', () => fired.push('socket'));
  await once(socket, 'connect');
  socket.setTimeout(1).setTimeout(0).write('x');
  await sleep();
  socket.end();
  server.close();
  return fired;
}

it('a cleared timer stays cleared when it is refreshed, and so does the timeout of a socket that is used, as in Node.js', async () => {
  const entry = new URL('idle.mjs', folder);
  writeFileSync(entry, '');
  expect(await firedTimers()).toEqual(['elapsed', 'elapsed']);
  expect(await simulateProgram({ entry, nodes: 1 }, firedTimers)).toEqual(['elapsed', 'elapsed']);
});

it('Temporal, where Node.js has it, tells the simulated time', async () => {
  const body = `if (globalThis.Temporal === undefined) return [0, true];
    const { Now } = Temporal;
    return [Now.instant().epochMilliseconds - Date.now(), Now.plainDateTimeISO().toString().startsWith(new Date().toISOString().slice(0, 19))];`;
  expect(await answersOf('', body)).toEqual([[0, true]]);
});
