/** `lightcone watch` on real servers that accept only encrypted connections with a client certificate. */
import { readFileSync } from 'node:fs';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { askPostgres } from '../../src/clusters/adapters/index.ts';
import { PortMapper, rabbitmqConfiguration, rabbitmqEnvironment } from '../../src/clusters/adapters/testing.ts';
import { parsePostgresAddress } from '../../src/production/watch/index.ts';
import { binary, lacks, OwnServers, tls } from '../support/own-servers.ts';

const PATIENCE = { timeout: 90_000, interval: 200 };
const ONE_TRUTH = /^0 One truth/;
const UNTRUSTED = /^3 Not known: \S+ has a certificate that no trusted authority signed/;

let own: OwnServers;
beforeEach(() => {
  own = new OwnServers();
});
afterEach(() => own.end());

/** The server answers with the right certificates, and each wrong one is named. */
async function verifies(cluster: object): Promise<void> {
  await expect.poll(() => own.once({ ...cluster, tls }), PATIENCE).toMatch(ONE_TRUTH);
  expect(await own.once({ ...cluster, tls: { ...tls, caFile: 'other-ca.pem' } })).toMatch(UNTRUSTED);
  expect(await own.once({ ...cluster, tls: { ...tls, serverName: 'db.test' } })).toMatch(/^3 .* certificate for another name/);
  for (const client of [{}, { certificateFile: 'stranger.pem', keyFile: 'stranger.key' }])
    expect(await own.once({ ...cluster, tls: { caFile: 'ca.pem', ...client } })).toMatch(/^3 .* client certificate/);
}

async function hasCanary(cluster: object): Promise<void> {
  own.watch({ ...cluster, tls, canary: true });
  await expect.poll(() => own.showingCanary(), PATIENCE).toBe(1);
}

it.skipIf(lacks('postgres'))('PostgreSQL: every sslmode, the canary and the status table', async () => {
  const [port, user] = [await own.ports.take(), 'postgres'];
  own.giveToPostgres();
  await (await own.start('initdb', binary('postgres', 'initdb'), '-D data -U postgres -A trust --locale C --no-sync', { user })).exited;
  own.write('data/pg_hba.conf', 'hostssl postgres all 127.0.0.1/32 cert', 'hostnossl template1 all 127.0.0.1/32 trust');
  const files = '--ssl_cert_file=../server.pem --ssl_key_file=../server.key --ssl_ca_file=../ca.pem';
  await own.start('n1', binary('postgres', 'postgres'), `-D data -h 127.0.0.1 -p ${port} --unix_socket_directories= -l ${files}`, { user });
  const address = `postgres://127.0.0.1:${port}`;
  await verifies({ servers: [address] });
  const client = `sslcert=${own.path('client.pem')}&sslkey=${own.path('client.key')}`;
  const refused = /^3 .* \(pg_hba.conf\)/;
  for (const [rest, said] of [
    ['postgres?sslmode=disable', refused],
    ['postgres?sslmode=allow', ONE_TRUTH],
    ['postgres?sslmode=prefer', ONE_TRUTH],
    ['postgres?sslmode=prefer&sslrootcert=other-ca.pem', UNTRUSTED],
    ['template1?sslmode=prefer', ONE_TRUTH],
    ['template1?sslmode=require', refused],
    ['postgres?sslmode=require', ONE_TRUTH],
    ['postgres?sslmode=require&sslrootcert=other-ca.pem', UNTRUSTED],
    ['postgres?sslmode=verify-ca&sslrootcert=ca.pem', ONE_TRUTH],
    ['postgres?sslmode=verify-full&sslrootcert=ca.pem', ONE_TRUTH],
    ['postgres?sslmode=verify-full', UNTRUSTED],
  ] as const)
    expect(await own.once({ servers: [`${address}/${rest}&${client}`] }), rest).toMatch(said);
  await hasCanary({ servers: [address], statusTable: true });
  const server = parsePostgresAddress(`${address}?sslmode=require&${client}`, 1);
  await expect.poll(() => askPostgres(server, server.login, 'SELECT role FROM cluster_status', 5000), PATIENCE).toEqual([['primary']]);
});

it.skipIf(lacks('etcd'))('etcd: from the command line too, with the canary and digests', async () => {
  const [address, peer] = [`https://127.0.0.1:${await own.ports.take()}`, `http://127.0.0.1:${await own.ports.take()}`];
  const line = `--listen-client-urls ${address} --advertise-client-urls ${address} --listen-peer-urls ${peer}
    --initial-advertise-peer-urls ${peer} --initial-cluster default=${peer}
    --cert-file server.pem --key-file server.key --trusted-ca-file ca.pem --client-cert-auth`;
  await own.start('n1', binary('etcd', 'etcd'), line);
  await verifies({ servers: [address] });
  const flags = ['--tls-ca', own.path('ca.pem'), '--tls-cert', own.path('client.pem'), '--tls-key', own.path('client.key')];
  expect(await own.once(['--timeout', '10s', ...flags, address])).toMatch(ONE_TRUTH);
  // The hash was read, or else the reason would be that HashKV failed.
  expect(await own.once({ servers: [address], tls, compareEveryMs: 1000 })).toMatch(/no other member had the same revision/);
  await hasCanary({ servers: [address], compareEveryMs: 1000 });
  await expect.poll(() => own.seen().at(-1)?.views[0], PATIENCE).toHaveProperty('digest');
});

it.skipIf(lacks('redis-sentinel'))('Redis, with a password and the canary', async () => {
  const port = await own.ports.take();
  const line = `--bind 127.0.0.1 --port 0 --tls-port ${port} --requirepass hidden
    --tls-cert-file server.pem --tls-key-file server.key --tls-ca-cert-file ca.pem`;
  await own.start('n1', binary('redis-sentinel', 'redis-server'), line);
  const cluster = { servers: [`rediss://127.0.0.1:${port}`], passwordFile: own.write('password', 'hidden') };
  await verifies(cluster);
  await hasCanary(cluster);
});

it.skipIf(lacks('zookeeper'))('ZooKeeper, with the canary', async () => {
  const port = await own.ports.take();
  own.write('store.pem', ...['server.key', 'server.pem'].map((file) => readFileSync(own.path(file), 'utf8')));
  own.write(
    'zoo.cfg',
    ...['dataDir=./data', `secureClientPort=${port}`, 'secureClientPortAddress=127.0.0.1', 'admin.enableServer=false'],
    ...['ssl.keyStore.location=store.pem', 'ssl.trustStore.location=ca.pem', 'ssl.hostnameVerification=false'],
    'serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory',
  );
  const jars = ['zookeeper.jar', 'slf4j-simple.jar'].map((jar) => binary('zookeeper', jar));
  // Debian's zookeeper.jar does not name this part of Netty, which TLS needs.
  const classes = [...jars, '/usr/share/java/netty-codec.jar'].join(':');
  const line = `-Xmx128m -XX:TieredStopAtLevel=1 -cp ${classes} org.apache.zookeeper.server.ZooKeeperServerMain ./zoo.cfg`;
  await own.start('n1', binary('zookeeper', 'java'), line);
  const cluster = { servers: [`zookeeper://127.0.0.1:${port}`] };
  await verifies(cluster);
  await hasCanary(cluster);
});

it.skipIf(lacks('rabbitmq'))("RabbitMQ's management", async ({ onTestFinished }) => {
  const free = async () => ({ host: '127.0.0.1', port: await own.ports.take() });
  const place = { name: 'n1', client: await free(), management: await free(), distribution: await free(), mapper: await free() };
  const mapper = new PortMapper(place.mapper.port, 'n1', new Map([['n1', place.distribution.port]]));
  await mapper.listen();
  onTestFinished(() => mapper.close());
  const files = { cacertfile: own.path('ca.pem'), certfile: own.path('server.pem'), keyfile: own.path('server.key') };
  const settings = Object.entries({ ...files, verify: 'verify_peer', fail_if_no_peer_cert: true });
  const usual = rabbitmqConfiguration(place, ['n1'], {}).replaceAll('management.tcp', 'management.ssl');
  own.write('rabbitmq.conf', usual, ...settings.map(([name, value]) => `management.ssl.${name} = ${value}`));
  own.write('enabled_plugins', '[rabbitmq_management].');
  own.write('advanced.config', '[].');
  await own.start('n1', binary('rabbitmq', 'rabbitmq-server'), '', { env: rabbitmqEnvironment(place, own.folder, 4) });
  await verifies({ servers: [`rabbitmq://guest@127.0.0.1:${place.management.port}`], passwordFile: own.write('password', 'guest') });
});
