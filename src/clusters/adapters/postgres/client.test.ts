import { createServer } from 'node:net';
import { afterEach, expect, it } from 'vitest';
import { loopback } from '../link-book.ts';
import { postgresAnswer, postgresError, protocols, ScriptedServer, said } from '../testing-servers.ts';
import { postgresClient } from './client.ts';

const closing: (() => unknown)[] = [];
afterEach(() => {
  for (const close of closing.splice(0)) close();
});

const options = { workload: 'set', node: 'n1', name: 'client-1', timeoutMs: 5000 };
const [welcome, writable] = protocols.postgres.greeting;
const inserted = postgresAnswer('INSERT 0 1');

it('a server that takes no writes any more, though it is no standby, is left for one that does', async () => {
  const [first, second] = [new ScriptedServer(), new ScriptedServer()];
  closing.push(() => [first, second].map((server) => server.close()));
  const routes = [await first.listen(), await second.listen()];
  first.script = [welcome, writable, postgresError('ERROR', '25006'), welcome, postgresAnswer('SHOW', 'on')];
  second.script = [welcome, writable, inserted];
  const client = postgresClient(routes, options, {});
  closing.push(() => client.close());
  expect(await client.invoke({ f: 'add', value: 1 })).toEqual({ outcome: 'fail', code: 'SQL_25006' });
  expect(await client.invoke({ f: 'add', value: 2 })).toEqual({ outcome: 'ok' });
});

it('a server that takes longer to let a client in than an operation may last is not asked anew each time', async () => {
  let connections = 0;
  const server = createServer((socket) => {
    connections++;
    const script = [welcome, writable, inserted];
    socket.on('error', () => {});
    socket.on('data', (asked: Buffer) => {
      const piece = script.shift();
      if (piece !== undefined) setTimeout(() => socket.write(said(piece, asked)), piece === welcome ? 500 : 0);
    });
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  closing.push(() => server.close());
  const client = postgresClient([loopback((server.address() as { port: number }).port)], { ...options, timeoutMs: 200 }, {});
  closing.push(() => client.close());
  expect(await client.invoke({ f: 'add', value: 1 })).toEqual({ outcome: 'fail', code: 'LC_TIMEOUT' });
  await expect.poll(() => client.invoke({ f: 'add', value: 2 })).toEqual({ outcome: 'ok' });
  expect(connections).toBe(1);
});
