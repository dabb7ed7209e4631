/** Servers that answer with errors: which of them are outages, and what is still known. */
import { createServer as createHttpServer } from 'node:http';
import { type AddressInfo, createServer, type Server } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { findTruth } from '../graph/one-truth.ts';
import { silenceOf } from './silence.ts';
import { watchedSystem } from './table.ts';

async function portOf(server: Server): Promise<number> {
  onTestFinished(() => void server.close());
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  return (server.address() as AddressInfo).port;
}

type Answers = { readonly [path: string]: readonly [status: number, body: unknown] };

const http = (answers: Answers): Promise<number> =>
  portOf(
    createHttpServer(({ url = '' }, response) => {
      const [status, body] = answers[url.replace(/\?.*/, '')] ?? [404, ''];
      response.writeHead(status, { connection: 'close' }).end(JSON.stringify(body));
    }),
  );

async function viewsOf(scheme: string, ports: readonly number[]) {
  const addresses = ports.map((port) => `${scheme}://127.0.0.1:${port}`);
  const system = watchedSystem(addresses);
  const answer = scheme === 'json' ? { answer: { path: '/', role: 'role', leads: ['leader'] } } : {};
  const { look, close } = system.asking(addresses, { environment: {}, ...answer });
  return { system, views: await look(60_000).finally(close) };
}

it.each([
  ['ECONNRESET', undefined],
  ['NO_LEADER', undefined],
  ['REQUEST_TIMED_OUT', undefined],
  ['BUSY', 'full'],
  ['SQL_57P03', 'full'],
  ['ERR', 'watcher'],
  ['NOT_CAPABLE', 'watcher'],
  ['EMFILE', 'watcher'],
])('the error %s has the cause %s', (code, cause) => {
  expect(silenceOf('a', code).cause).toBe(cause);
});

function fatal(code: string, text: string): Buffer {
  const body = Buffer.from(`SFATAL\0VFATAL\0C${code}\0M${text}\0\0`);
  return Buffer.concat([Buffer.from([0x45, 0, 0, 0, 4 + body.length]), body]);
}

it.each([
  ['is out of memory', fatal('53200', 'out of memory'), 'full'],
  ['cannot fork', 'Ecould not fork new process for connection: Resource temporarily unavailable\n\0', 'full'],
  ['hangs up', '', 'full'],
  ['is a pooler at its limit', fatal('08P01', 'no more connections allowed (max_client_conn)'), 'full'],
  ['refuses the password', fatal('28P01', 'password authentication failed'), 'watcher'],
  ['limits this role', fatal('53300', 'too many connections for role "postgres"'), 'watcher'],
])('a PostgreSQL server that %s at the login', async (_title, answer, cause) => {
  const port = await portOf(createServer((socket) => socket.on('error', () => {}).once('data', () => socket.end(answer))));
  expect((await viewsOf('postgres', [port])).views).toMatchObject([{ cause }]);
});

const rabbit = (name: string, nodes: Answers[string]): Answers => ({
  '/api/overview': [200, { node: name }],
  '/api/nodes': nodes,
  '/api/health/checks/local-alarms': [200, { status: 'ok' }],
});
const drained = ['a', 'b'].map((name) => ({ name, running: true, being_drained: true }));
const varz = {
  server_id: 'ID',
  server_name: 'n',
  cluster: { name: 'c' },
  jetstream: { config: {}, meta: { leader: 'n', cluster_size: 1 } },
};
const etcdStatus = { header: { cluster_id: '7', member_id: '1' }, leader: '1' };

it.each<[string, string, readonly Answers[], RegExp]>([
  ['json', 'an error message in place of a role', [{ '/': [500, { error: 'bug' }] }], /^Not known: \S+ does not say whether it leads/],
  ['json', 'a service that is unavailable', [{ '/': [503, { error: 'starting' }] }], /^Cannot write.* says that it is unavailable/],
  ['json', 'a proxy without its server', [{ '/': [502, 'Bad Gateway'] }], /^Cannot write.* is a proxy that does not reach/],
  ['nats', 'a refused /jsz', [{ '/varz': [200, varz], '/jsz': [403, ''] }], /^One truth.*\/jsz is refused \(HTTP_403\)/],
  [
    'patroni',
    'a refused /config',
    [{ '/patroni': [200, { role: 'primary', xlog: { location: 1 } }], '/config': [500, {}] }],
    /^One truth.*\/config cannot be read \(HTTP_500\)/,
  ],
  [
    'http',
    'a refused member list',
    [{ '/v3/maintenance/status': [200, etcdStatus], '/v3/cluster/member/list': [403, { message: 'etcdserver: permission denied' }] }],
    /^One truth.*MemberList is refused \(PERMISSION_DENIED\)/,
  ],
  [
    'http',
    'an unknown error',
    [{ '/v3/maintenance/status': [501, { message: 'not implemented' }] }],
    /^Not known.*the error NOT_IMPLEMENTED/,
  ],
  [
    'rabbitmq',
    'refused lists of nodes',
    ['a', 'b'].map((name) => rabbit(name, [401, {}])),
    /^Not known: \S+ does not list its members.*monitoring/,
  ],
  [
    'rabbitmq',
    'an alarm beside a refused list of nodes',
    [{ ...rabbit('a', [401, {}]), '/api/health/checks/local-alarms': [503, { alarms: [{ resource: 'memory' }] }] }],
    /^Cannot write.*memory alarm/,
  ],
  ['rabbitmq', 'every node in maintenance mode', ['a', 'b'].map((name) => rabbit(name, [200, drained])), /^Cannot write.*maintenance mode/],
])('%s: %s', async (scheme, _title, servers, sentence) => {
  const { system, views } = await viewsOf(scheme, await Promise.all(servers.map(http)));
  expect(findTruth(views, system.words, system.needsMajority).sentence).toMatch(sentence);
});
