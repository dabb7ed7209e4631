import { once } from 'node:events';
import { connect } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import type { Deployment } from '../run/deployment.ts';
import { Entrances } from './entrances.ts';

const deployment = { client: null, fronts: [{ endpoint: null, options: { port: 0, definition: {} } }] } as unknown as Deployment;

it.skipIf(process.platform !== 'linux').each([
  [undefined, 'localhost', 'ECONNREFUSED'],
  ['127.0.0.2', '127.0.0.2', 'connected'],
])('the recorder takes another address only with --host (%s; needs Linux)', async (host, shown, result) => {
  const entrances = new Entrances((socket) => socket.end());
  onTestFinished(() => entrances.close());
  const { hostname, port } = new URL(await entrances.open(deployment, { chosen: undefined, usual: undefined, host }));
  const connected = once(connect(Number(port), '127.0.0.2').resume(), 'close').then(() => 'connected');
  expect([hostname, await connected.catch((error) => error.code)]).toEqual([shown, result]);
});
