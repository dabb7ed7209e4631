import { fork, spawn } from 'node:child_process';
import { once } from 'node:events';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { text } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import { expect, it, onTestFinished } from 'vitest';

it('the agent reads nothing from the connections that it hands over', async () => {
  const server = createServer((socket) => socket.end('hello')).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const agent = fork(new URL('./agent.ts', import.meta.url), { execArgv: [] });
  onTestFinished(() => {
    agent.disconnect();
    server.close();
  });
  const endpoint = { host: '127.0.0.1', port: (server.address() as AddressInfo).port };
  const received = new Set<string>();
  for (let id = 0; id < 200; id++) {
    agent.send({ id, order: { do: 'connect', endpoint } });
    const [, socket] = await once(agent, 'message');
    received.add(await text(socket as Socket));
  }
  expect([...received]).toEqual(['hello']);
});

it('the agent ends if Lightcone dies before it has acknowledged a connection', { timeout: 30_000 }, async () => {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  // A plain pipe never acknowledges.
  const agent = spawn(process.execPath, [fileURLToPath(new URL('./agent.ts', import.meta.url))], {
    env: { NODE_CHANNEL_FD: '3' },
    stdio: ['ignore', 'ignore', 'ignore', 'pipe'],
  });
  onTestFinished(() => {
    agent.kill();
    server.close();
  });
  const channel = agent.stdio[3] as Socket;
  const run = { do: 'run', command: { file: process.execPath, args: ['-e', 'setInterval(() => {}, 1000)'] }, logFile: '/dev/null' };
  const connect = { do: 'connect', endpoint: { host: '127.0.0.1', port: (server.address() as AddressInfo).port } };
  channel.write([run, connect].map((order, id) => `${JSON.stringify({ id, order })}\n`).join(''));
  await once(channel, 'data');
  channel.destroy();
  expect(await once(agent, 'exit')).toEqual([0, null]);
});
