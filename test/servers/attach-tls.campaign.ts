/** `lightcone check --attach` on real servers that accept only encrypted connections. */
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { commandIn } from '../../src/cli/testing.ts';
import { binary, lacks, OwnServers } from '../support/own-servers.ts';

const PATIENCE = { timeout: 90_000, interval: 200 };

let own: OwnServers;
beforeEach(() => {
  own = new OwnServers();
});
afterEach(() => own.end());

const CLIENT = '--tls-cert client.pem --tls-key client.key';

/** The exit code and the output. */
async function check(line: string, environment: NodeJS.ProcessEnv = {}): Promise<string> {
  const { code, out, err } = await commandIn(own.folder).started(`check ${line} --time 1s --clients 2 --rate 20`, environment).ended;
  return `${code} ${out}${err}`;
}

const isServing = (cluster: object): Promise<void> =>
  expect
    .poll(() => own.once({ ...cluster, tls: { caFile: 'ca.pem', certificateFile: 'client.pem', keyFile: 'client.key' } }), PATIENCE)
    .toMatch(/^0 /);

it.skipIf(lacks('postgres'))("PostgreSQL: libpq's address with sslmode and a database, and SCRAM (needs its server)", async () => {
  const [ports, user] = [[await own.ports.take(), await own.ports.take()], 'postgres'];
  const passwordFile = own.write('password', 'hush');
  own.giveToPostgres();
  const initdb = `-D data -U postgres --pwfile ${passwordFile} -A scram-sha-256 --locale C --no-sync`;
  await (await own.start('initdb', binary('postgres', 'initdb'), initdb, { user })).exited;
  own.write('data/pg_hba.conf', 'hostssl template1 all 127.0.0.1/32 scram-sha-256', 'host replication all 127.0.0.1/32 trust');
  own.write('data/postgresql.auto.conf', `primary_conninfo = 'host=127.0.0.1 port=${ports[0]} user=postgres'`, 'fsync = off');
  execFileSync('cp', ['-a', own.path('data'), own.path('standby')]);
  own.write('standby/standby.signal');
  const options = '-h 127.0.0.1 --unix_socket_directories= -l --ssl_cert_file=../server.pem --ssl_key_file=../server.key';
  for (const [i, folder] of ['data', 'standby'].entries())
    await own.start(folder, binary('postgres', 'postgres'), `-D ${folder} -p ${ports[i]} ${options}`, { user });
  const hosts = ports.map((port) => `127.0.0.1:${port}`).join(',');
  await isServing({ servers: [`postgres://${hosts}/template1`], passwordFile });
  const address = `${hosts}/template1?sslmode=verify-full&sslrootcert=`;
  const passed = await check(`postgres --attach postgres://postgres:hush@${address}ca.pem`);
  expect(passed).toMatch(/^0 .*PASS/s);
  expect([passed.includes(`postgres://***@${address}ca.pem`), passed.includes('hush')]).toEqual([true, false]);
  expect(await check(`postgres --attach postgres://${address}other-ca.pem`, { PGPASSWORD: 'hush' })).toMatch(/^5 .*TLS_UNTRUSTED/s);
});

it.skipIf(lacks('etcd'))('etcd: the options for certificates, also for its watch streams (needs its server)', async () => {
  const [address, peer] = [`https://127.0.0.1:${await own.ports.take()}`, `http://127.0.0.1:${await own.ports.take()}`];
  const line = `--listen-client-urls ${address} --advertise-client-urls ${address} --listen-peer-urls ${peer}
    --initial-advertise-peer-urls ${peer} --initial-cluster default=${peer}
    --cert-file server.pem --key-file server.key --trusted-ca-file ca.pem --client-cert-auth`;
  await own.start('n1', binary('etcd', 'etcd'), line);
  await isServing({ servers: [address] });
  const options = `--attach ${address} --tls-ca ca.pem ${CLIENT}`;
  expect(await check(`etcd --workload watch ${options}`)).toMatch(new RegExp(`^0 .*PASS.*${options}`, 's'));
});

it.skipIf(lacks('redis-sentinel'))('Redis: a Sentinel with a password and the name of its primary (needs its server)', async () => {
  const [port, sentinel] = [await own.ports.take(), await own.ports.take()];
  const common = [
    'port 0',
    'bind 127.0.0.1',
    'requirepass hush',
    'tls-cert-file server.pem',
    'tls-key-file server.key',
    'tls-ca-cert-file ca.pem',
  ];
  const monitor = (name: string): string[] => [`sentinel monitor ${name} 127.0.0.1 ${port} 1`, `sentinel auth-pass ${name} hush`];
  const redis = binary('redis-sentinel', 'redis-server');
  await own.start('n1', redis, own.write('redis.conf', ...common, `tls-port ${port}`));
  await isServing({ servers: [`rediss://127.0.0.1:${port}`], passwordFile: own.write('password', 'hush') });
  const file = own.write(
    'sentinel.conf',
    ...common,
    `tls-port ${sentinel}`,
    'tls-replication yes',
    ...monitor('shop'),
    ...monitor('other'),
  );
  await own.start('s1', redis, `${file} --sentinel`);
  await expect.poll(() => readFileSync(own.path('s1.log'), 'utf8'), PATIENCE).toContain('+monitor');
  const line = `redis-sentinel --attach rediss-sentinel://127.0.0.1:${sentinel}/shop --tls-ca ca.pem ${CLIENT}`;
  expect(await check(line, { REDISCLI_AUTH: 'hush' })).toMatch(/^0 .*PASS/s);
});
