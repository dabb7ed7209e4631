/**
 * A server of the store in real time. `node server.ts 1 4001 4002 4003` starts the first of three. They talk over UDP, and
 * each answers clients over HTTP at its port: `curl -X PUT -d 5 localhost:4001/7` writes 5 to key 7, `curl localhost:4002/7`
 * reads it. What a server has stored is in its journal, also after `kill -9`.
 */
import { createSocket } from 'node:dgram';
import { createServer, type ServerResponse } from 'node:http';
import { decodeValue, encodeValue, NodeHost, type Value } from 'lightcone/core';
import { JournalFile, SystemClock } from 'lightcone/host';
import protocol from './my-protocol.ts';

const TIMEOUT_MS = 2000;
const [me = 0, ...ports] = process.argv.slice(2).map(Number);
const port = ports[me - 1];
if (port === undefined) throw new Error('Start it with its number and the ports of all servers: node server.ts 1 4001 4002 4003');

const { create, record } = protocol.subject();
const socket = createSocket('udp4');
const journal = new JournalFile(`server-${me}.journal`, (error) => {
  throw error;
});
/** Clients that wait, by the number of their request. */
const clients = new Map<number, ServerResponse>();

function answer(request: number, status: number, value: Value): void {
  clients
    .get(request)
    ?.writeHead(status)
    .end(`${JSON.stringify(value)}\n`);
  clients.delete(request);
}

const host = new NodeHost(me, {
  create: () => {
    const peers = ports.map((_, i) => i + 1);
    return create(me, peers, protocol.defaultSettings, 1);
  },
  clock: new SystemClock(),
  journal: journal.journal('store', record),
  send: (to, message) => socket.send(encodeValue([me, message as Value]), ports[to - 1], '127.0.0.1'),
  reply: (_client, { id, outcome, value = null }) => answer(id, outcome === 'ok' ? 200 : 400, value),
});
host.start();

socket.on('message', (bytes) => {
  const [from, message] = decodeValue(bytes) as [number, Value];
  host.message(from, message);
});
socket.bind(port, '127.0.0.1');

let requests = Date.now();
const server = createServer(async (request, response) => {
  let body = '';
  for await (const piece of request) body += piece;
  const key = Number(request.url?.slice(1));
  // No other request of any server has this number.
  const id = ++requests * 16 + me;
  clients.set(id, response);
  const op = request.method === 'PUT' ? { f: 'write', key, value: Number(body) } : { f: 'read', key };
  host.request(0, { id, session: 0, op, mode: op.f === 'write' ? 'write' : 'linearizable' });
  setTimeout(() => answer(id, 503, 'no majority answers'), TIMEOUT_MS);
});
server.listen(port, '127.0.0.1', () => console.log(`server ${me} of ${ports.length} at http://localhost:${port}`));
