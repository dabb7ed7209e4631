import { fork } from 'node:child_process';
import { once } from 'node:events';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { text } from 'node:stream/consumers';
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
