/** The protocol of examples/my-protocol in real time: three processes on UDP and HTTP. */
import { expect, it } from 'vitest';
import { freePort, terminal } from '../support/terminals.ts';

it('what one server has stored, the others tell, also after all were killed', { timeout: 180_000 }, async () => {
  const ports = [await freePort(), await freePort(), await freePort()];
  const start = async (number: number): Promise<ReturnType<typeof terminal>> => {
    const server = terminal('my-protocol/server.ts', `${number}`, ...ports);
    await server.shows(`server ${number} of 3`);
    return server;
  };
  const url = (server: number): string => `http://localhost:${ports[server - 1]}/7`;
  const servers = await Promise.all([1, 2, 3].map(start));
  expect((await fetch(url(1), { method: 'PUT', body: '5' })).status).toBe(200);
  expect(await (await fetch(url(2))).json()).toBe(5);
  await Promise.all(servers.map((server) => server.end('SIGKILL')));
  await Promise.all([2, 3].map(start));
  expect(await (await fetch(url(3))).json()).toBe(5);
});
