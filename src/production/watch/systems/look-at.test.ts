/** What is made of answers in the form of Redis 7.0, ZooKeeper 3.8, NATS 2.9 and Patroni 3.0. */
import { createServer as createHttpServer } from 'node:http';
import { type AddressInfo, createServer, type Server } from 'node:net';
import { afterEach, expect, it, vi } from 'vitest';
import { findTruth } from '../graph/one-truth.ts';
import type { View } from '../polling/view.ts';
import { rabbitmqWords } from './rabbitmq/words.ts';
import { watchedSystem } from './table.ts';
import type { Access } from './watched-system.ts';

const servers: Server[] = [];
afterEach(() => {
  for (const server of servers.splice(0)) server.close();
  vi.restoreAllMocks();
});

async function portOf(server: Server): Promise<number> {
  servers.push(server);
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  return (server.address() as AddressInfo).port;
}
const tcp = (answer: string): Promise<number> =>
  portOf(createServer((socket) => socket.on('error', () => {}).once('data', () => socket.end(answer))));
const http = (answers: { readonly [path: string]: unknown }): Promise<number> =>
  portOf(createHttpServer(({ url = '' }, response) => response.end(JSON.stringify(answers[url]))));

async function look(scheme: string, ports: readonly number[], access: Partial<Access> = {}): Promise<readonly View[]> {
  const addresses = ports.map((port) => `${scheme}://127.0.0.1:${port}`);
  return await watchedSystem(addresses)
    .asking(addresses, { environment: {}, ...access })
    .look(2000);
}

const bulk = (lines: readonly string[]): string => {
  const text = `${lines.join('\r\n')}\r\n`;
  return `$${text.length}\r\n${text}\r\n`;
};

it('Redis: roles, offsets, whom a server hears, and its clock', async () => {
  const replica = ['run_id:b', 'role:slave', 'master_host:127.0.0.1', 'master_port:1', 'master_link_status:down', 'slave_repl_offset:450'];
  const primary = [
    ...['# Server', 'run_id:a', `server_time_usec:${(Date.now() + 60_000) * 1000}`, 'role:master', 'master_repl_offset:863'],
    ...['second_repl_offset:607', 'slave0:ip=127.0.0.1,port=2,state=online,offset=28,lag=12', 'min_slaves_good_slaves:0'],
  ];
  const [a, b, c] = await look('redis', [
    await tcp(bulk(primary)),
    await tcp(bulk(replica)),
    await tcp('-NOAUTH Authentication required.\r\n'),
  ]);
  expect(a).toMatchObject({ instance: 'a', role: 'primary', epoch: 607, position: 863, heldBack: 'no-synchronous-standby' });
  expect(a).toMatchObject({ hears: { '127.0.0.1:2': false }, clock: { aheadMs: expect.closeTo(60_000, -4) } });
  expect(b).toMatchObject({ role: 'standby', epoch: null, position: 450, receives: false, hears: { '127.0.0.1:1': false } });
  expect(c).toMatchObject({ silence: 'wants a password: set REDISCLI_AUTH' });
});

it('etcd: whom a member hears, by numbers that are hexadecimal in its metrics', async () => {
  vi.spyOn(Math, 'random').mockReturnValue(1);
  const ids = { a: '15106253117293090443', b: '12015708077238461195' };
  const member = (id: string, metrics: string): Promise<number> => {
    const status = { header: { cluster_id: '7', member_id: id }, leader: ids.a, raftTerm: '2', raftAppliedIndex: '9' };
    return portOf(createHttpServer(({ url }, response) => response.end(url === '/metrics' ? metrics : JSON.stringify(status))));
  };
  const heard = 'etcd_network_active_peers{Local="d1a4312c7f64568b",Remote="a6c05ed59497230b"} 0\n';
  const ports = [await member(ids.a, `# TYPE etcd_network_active_peers gauge\n${heard}`), await member(ids.b, 'no metrics')];
  const [a, b] = await look('http', ports);
  expect(a).toMatchObject({ role: 'primary', epoch: 2, position: 9, hears: { [`127.0.0.1:${ports[1]}`]: false } });
  expect(b).not.toHaveProperty('hears');
});

it('ZooKeeper: mode and last transaction; a server without a leader serves nobody', async () => {
  const srvr = (mode: string): string =>
    `Zookeeper version: 3.8.0\nReceived: 5\nZxid: 0x200000007\nMode: ${mode}\nNode count: 12${mode === 'leader' ? '\r' : ''}\n`;
  const lost = 'This ZooKeeper instance is not currently serving requests\n';
  const [a, b, c] = await look('zookeeper', [await tcp(srvr('leader')), await tcp(srvr('follower')), await tcp(lost)]);
  expect([a, b]).toMatchObject([
    { role: 'primary', epoch: 2, position: 0x200000007 },
    { role: 'standby', epoch: null },
  ]);
  expect(c).toMatchObject({ silence: 'serves no clients: it is looking for a leader' });
});

it('NATS: a leader that hears no majority is deposed, although it does not know', async () => {
  const server = (name: string) => ({ server_id: `ID-${name}`, server_name: name, cluster: { name: 'c' }, now: new Date().toISOString() });
  const meta = (leader: string, ...active: readonly number[]) => ({
    meta_cluster: {
      leader,
      cluster_size: 3,
      replicas: active.map((ns, i) => ({ name: ['n1', 'n2', 'n3'].filter((n) => n !== leader)[i], active: ns })),
    },
  });
  const ports = [
    await http({ '/varz': server('n1'), '/jsz': meta('n1', 5.3e9, 5.3e9) }),
    await http({ '/varz': server('n2'), '/jsz': meta('n2', 5.3e9, 0.7e9) }),
    await http({ '/varz': server('n3'), '/jsz': meta('n2') }),
  ];
  const [n1, n2, n3] = ports.map((port) => `127.0.0.1:${port}`) as [string, string, string];
  expect(await look('nats', ports)).toMatchObject([
    { instance: 'ID-n1', role: 'primary', heldBack: 'deposed', hears: { [n2]: false, [n3]: false } },
    { role: 'primary', heldBack: null, hears: { [n1]: false, [n3]: true } },
    { role: 'standby', receives: true },
  ]);
});

it('RabbitMQ: nodes that do not see each other disagree, although nobody leads', async () => {
  const node = (own: string, other: string, running: boolean) => ({
    '/api/overview?columns=node': { node: own },
    '/api/nodes?columns=name,running,partitions,mem_alarm,disk_free_alarm,being_drained': [
      { name: own, running: true, partitions: [], mem_alarm: false },
      { name: other, running },
    ],
  });
  const said = async (running: boolean) =>
    findTruth(await look('rabbitmq', [await http(node('a', 'b', true)), await http(node('b', 'a', running))]), rabbitmqWords);
  expect(await said(true)).toMatchObject({ state: 'one-truth', sentence: 'One truth: all 2 nodes see one cluster.' });
  expect(await said(false)).toMatchObject({ state: 'disagreement', sentence: expect.stringMatching(/: \S+ does not see \S+\.$/) });
});

it.each([
  ['a disk alarm without statistics', {}, { status: 'failed', alarms: [{ resource: 'disk space' }] }, /^Cannot write.*disk alarm/],
  ['maintenance mode', { being_drained: true }, { status: 'ok' }, /is in maintenance mode/],
])('RabbitMQ: %s', async (_title, more, health, sentence) => {
  const port = await http({
    '/api/overview?columns=node': { node: 'a' },
    '/api/nodes?columns=name,running,partitions,mem_alarm,disk_free_alarm,being_drained': [{ name: 'a', running: true, ...more }],
    '/api/health/checks/local-alarms': health,
  });
  expect(findTruth(await look('rabbitmq', [port]), rabbitmqWords).sentence).toMatch(sentence);
});

const jetstream = { config: { max_storage: 100 } };
const rescued = { meta_cluster: { leader: 'n', cluster_size: 3, quorum_needed: 1, rescue: true } };

it.each([
  ['a single server without JetStream', {}, { disabled: true }, 'one-truth'],
  ['a single server that has shut JetStream down', { jetstream }, { disabled: true }, 'cannot-write'],
  ['the same in a cluster', { jetstream, cluster: { name: 'c' } }, { disabled: true }, 'cannot-write'],
  ['storage below its limit', { jetstream }, { ...jetstream, storage: 99 }, 'one-truth'],
  ['storage at its limit', { jetstream }, { ...jetstream, storage: 100 }, 'cannot-write'],
  ['a leader whose quorum was lowered', { jetstream, cluster: { name: 'c' } }, rescued, 'degraded'],
])('NATS: %s', async (_title, about, jsz, state) => {
  const port = await http({ '/varz': { server_id: 'ID', server_name: 'n', now: new Date().toISOString(), ...about }, '/jsz': jsz });
  expect(findTruth(await look('nats', [port])).state).toBe(state);
});

it("Patroni, and a service of one's own that says in JSON whether it leads", async () => {
  const patroni = (role: string, xlog: object) => ({
    '/patroni': { role, xlog, timeline: 3, database_system_identifier: '76', patroni: { name: role } },
  });
  const ports = [await http(patroni('primary', { location: 900 })), await http(patroni('replica', { replayed_location: 800 }))];
  expect(await look('patroni', ports)).toMatchObject([
    { role: 'primary', epoch: 3, position: 900, cluster: '76', instance: 'primary' },
    { role: 'standby', epoch: 3, position: 800 },
  ]);
  const own = [await http({ '/health': { raft: { leader: true, term: 4 } } }), await http({ '/health': { status: 'ok' } })];
  const answer = { path: '/health', role: 'raft.leader', leads: [true], epoch: 'raft.term' };
  expect(await look('json', own, { answer })).toMatchObject([
    { role: 'primary', epoch: 4 },
    { silence: 'does not say whether it leads (no raft.leader)' },
  ]);
});

it('Patroni: the remembered role of a stopped PostgreSQL makes no primary, and a standby may follow nobody', async () => {
  const said = async (...answers: readonly object[]): Promise<string> => {
    const ports = await Promise.all(
      answers.map((answer) => http({ '/patroni': { patroni: { version: '3.0.2' }, ...answer }, '/config': {} })),
    );
    return findTruth(await look('patroni', ports)).sentence;
  };
  const primary = { role: 'master', xlog: { location: 9 }, timeline: 2, postmaster_start_time: '00:42:16.087728' };
  const replica = { role: 'replica', xlog: { replayed_location: 9 }, timeline: 2 };
  expect(await said({ state: 'stopping', role: 'master' }, primary)).toMatch(/^Not known: .* PostgreSQL does not answer \(stopping\)/);
  expect(await said(primary, primary)).toMatch(/^One truth/);
  expect(await said(primary, replica)).toMatch(/follows nobody\.$/);
  expect(await said({ ...primary, replication: [{ state: 'streaming' }] }, replica)).toMatch(/1 standby agrees\.$/);
  const paused = { ...replica, replication_state: 'streaming', xlog: { replayed_location: 9, paused: true } };
  expect(await said(primary, paused)).toMatch(/has paused its replay of WAL/);
  const streaming = { ...replica, replication_state: 'streaming' };
  expect(await said({ ...primary, pause: true }, streaming)).toMatch(/could not fail over: Patroni is paused/);
  for (const excluded of [
    { tags: { nofailover: true } },
    { tags: { failover_priority: 0 } },
    { watchdog_failed: true },
    { dcs_last_seen: 1 },
  ])
    expect(await said({ ...primary, dcs_last_seen: 100 }, { ...streaming, ...excluded })).toMatch(/could not fail over: every replica/);
  expect(await said({ ...primary, failsafe_mode_is_active: true })).toMatch(/is in failsafe mode/);
  expect(await said({ ...replica, cluster_unlocked: true })).toBe('Nobody leads: every server is a standby.');
});

const lagging = { xlog: { received_location: 1, replayed_location: 1 } };
it.each<[string, object, object[], number, boolean]>([
  ['a replica beyond the default lag', {}, [lagging], 0, false],
  ['a replica within the configured lag', { maximum_lag_on_failover: 1e7 }, [lagging], 0, true],
  ['a replica that only replays late', {}, [{ xlog: { received_location: 5e6, replayed_location: 1 } }], 0, true],
  ['an excluded replica beside a backup stream', {}, [{ tags: { nofailover: true } }], 0, false],
  ['an excluded replica beside a member that is not watched', {}, [{ tags: { nofailover: true } }], 1, true],
  ['an excluded synchronous standby', { synchronous_mode: true }, [{ sync_standby: true, watchdog_failed: true }, {}], 0, false],
  ['a quorum standby', { synchronous_mode: 'quorum' }, [{ quorum_standby: true }, {}], 0, true],
])('whether Patroni could fail over with %s', async (_title, config, replicas, unwatched, canFailOver) => {
  const replication = ['sync', 'async'].map((sync_state) => ({ state: 'streaming', sync_state }));
  const answers = [
    { role: 'primary', xlog: { location: 5e6 }, replication },
    ...replicas.map((more) => ({ role: 'replica', replication_state: 'streaming', xlog: { replayed_location: 5e6 }, ...more })),
  ];
  const members = Array.from({ length: answers.length + unwatched }, () => ({}));
  const ports = await Promise.all(
    answers.map((answer, i) =>
      http({ '/patroni': { timeline: 1, patroni: { name: `n${i}` }, ...answer }, '/config': config, '/cluster': { members } }),
    ),
  );
  expect(findTruth(await look('patroni', ports)).sentence).toMatch(canFailOver ? /^One truth/ : /could not fail over/);
});

it.each(['redis', 'zookeeper', 'nats', 'patroni', 'http'])('%s: what is no such server is told in words', async (scheme) => {
  const [view] = await look(scheme, [await tcp('hello\r\n\r\n')]);
  expect(view).toMatchObject({ silence: expect.stringMatching(/is not a server of this kind|hung up without an answer/) });
});

it.each([
  ['redis://me:hid@den@10.0.0.1:x', 'address 1 is not one of Redis: write redis://USER@HOST:PORT'],
  ['rediss://me:hidden@10.0.0.1:0', 'address 1 is not one of Redis: write redis://USER@HOST:PORT'],
  ['zookeeper://me:hidden@10.0.0.1', 'address 1 is not one of ZooKeeper: write zookeeper://HOST:PORT'],
  ['json://10.0.0.1', 'json:// needs a configuration that says what the answers mean: see `answer` in docs/reference/watch.md'],
])('%s is refused without repeating it', (address, sentence) => {
  expect(() => watchedSystem([address]).asking([address], { environment: {} })).toThrow(sentence);
});
