/** `lightcone watch` on two real members of Patroni, whose REST API wants a client certificate. */
import { dirname, join } from 'node:path';
import { expect, it } from 'vitest';
import { findBinary } from '../../src/clusters/adapters/index.ts';
import { binary, lacks, OwnServers, tls } from '../support/own-servers.ts';

const PATIENCE = { timeout: 90_000, interval: 200 };
const user = 'postgres';
const patroni = findBinary({ binary: 'patroni', package: 'patroni' });
const isMissing = patroni === null || lacks('postgres') || lacks('etcd');

const free = async (own: OwnServers): Promise<string> => `127.0.0.1:${await own.ports.take()}`;

async function startEtcd(own: OwnServers): Promise<string> {
  const [client, peer] = [await free(own), `http://${await free(own)}`];
  const line = `--listen-client-urls http://${client} --advertise-client-urls http://${client} --listen-peer-urls ${peer}
    --initial-advertise-peer-urls ${peer} --initial-cluster default=${peer} --election-timeout 100 --heartbeat-interval 20`;
  await own.start('etcd', binary('etcd', 'etcd'), line);
  await expect.poll(() => own.once([`http://${client}`]), PATIENCE).toMatch(/^0 /);
  return client;
}

/** Returns the address of its REST API. */
async function startMember(own: OwnServers, name: string, etcd: string): Promise<string> {
  const [api, sql] = [await free(own), await free(own)];
  const files = { certfile: 'server.pem', keyfile: 'server.key', cafile: 'ca.pem' };
  const settings = {
    name,
    scope: 'c',
    etcd3: { host: etcd },
    watchdog: { mode: 'off' },
    restapi: { listen: api, connect_address: api, verify_client: 'required', ...files },
    ctl: { certfile: 'client.pem', keyfile: 'client.key', cacert: 'ca.pem' },
    bootstrap: { dcs: { loop_wait: 1 }, initdb: ['no-sync', { locale: 'C' }, { auth: 'trust' }] },
    postgresql: {
      listen: sql,
      connect_address: sql,
      data_dir: own.path(name),
      pgpass: own.path(`${name}.pgpass`),
      bin_dir: dirname(binary('postgres', 'postgres')),
      authentication: { superuser: { username: user }, replication: { username: 'replicator' } },
      basebackup: ['no-sync', { checkpoint: 'fast' }],
      parameters: { unix_socket_directories: '', fsync: 'off' },
    },
  };
  own.write(`${name}.yaml`, JSON.stringify(settings));
  await own.start(name, patroni as string, `${name}.yaml`, { user });
  return `patroni://${api}`;
}

it.skipIf(isMissing)('two primaries are a split brain until one is stopped (Debian: patroni, python3-etcd)', async ({ onTestFinished }) => {
  const own = new OwnServers();
  const done = async (command: string, line: string) => (await (await own.start('tool', command, line, { user })).exited).code;
  const pgCtl = (line: string) => done(join(dirname(binary('postgres', 'postgres')), 'pg_ctl'), line);
  onTestFinished(async () => {
    // Patroni detaches its PostgreSQL.
    for (const node of ['n1', 'n2']) {
      await own.processes.kill(node);
      await pgCtl(`stop -m immediate -D ${node}`);
    }
    await own.end();
  });
  own.giveToPostgres();
  const etcd = await startEtcd(own);
  const servers = [await startMember(own, 'n1', etcd)];
  const said = () => expect.poll(() => own.once({ servers, tls }), PATIENCE);
  await said().toMatch(/^0 One truth/);
  servers.push(await startMember(own, 'n2', etcd));
  await said().toMatch(/^0 One truth: \S+ \(timeline 1\) is the primary; 1 standby agrees\.$/);
  // In maintenance mode Patroni does not undo what an operator does.
  expect(await done(`${patroni}ctl`, '-c n1.yaml pause --wait')).toBe(0);
  expect(await pgCtl('promote -D n2')).toBe(0);
  await said().toMatch(/^1 Split brain: \S+ \(timeline 1\) and \S+ \(timeline 2\)/);
  expect(await pgCtl('stop -m immediate -D n1')).toBe(0);
  await said().toMatch(/^3 Not known: \S+ runs Patroni, but its PostgreSQL does not answer .* \(timeline 2\) is the primary\.$/);
});
