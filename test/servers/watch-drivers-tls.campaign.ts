/** `lightcone watch` on MariaDB and MongoDB servers that accept only encrypted connections with a client certificate. */
import { mkdirSync, readFileSync } from 'node:fs';
import { MongoClient } from 'mongodb';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { findBinary } from '../../src/clusters/adapters/index.ts';
import { condaBinary, mariadb } from '../../tools/further-servers.ts';
import { OwnServers, tls } from '../support/own-servers.ts';

const PATIENCE = { timeout: 90_000, interval: 200 };
const [mariadbd, mongod] = [findBinary(mariadb), condaBinary('mongodb')];

let own: OwnServers;
beforeEach(() => {
  own = new OwnServers();
});
afterEach(() => own.end());

/** The server answers with the right certificates, each wrong one is named, and the canary works. */
async function verifies(cluster: object): Promise<void> {
  await expect.poll(() => own.once({ ...cluster, tls }), PATIENCE).toMatch(/^0 One truth/);
  expect(await own.once({ ...cluster, tls: { ...tls, caFile: 'other-ca.pem' } })).toMatch(/^3 .* no trusted authority signed/);
  for (const serverName of ['db.test', '127.0.0.2'])
    expect(await own.once({ ...cluster, tls: { ...tls, serverName } })).toMatch(/^3 .* certificate for another name/);
  expect(await own.once({ ...cluster, tls: { caFile: 'ca.pem' } })).toMatch(/^3 /);
  own.watch({ ...cluster, tls, canary: true });
  await expect.poll(() => own.showingCanary(), PATIENCE).toBe(1);
}

it.skipIf(mariadbd === null)('MariaDB', { timeout: 180_000 }, async () => {
  const port = await own.ports.take();
  const common = `--no-defaults --datadir=${own.path('data')} --tmpdir=${own.folder} ${process.getuid?.() === 0 ? '--user=root' : ''}`;
  await (await own.start('install', 'mariadb-install-db', `${common} --skip-test-db`)).exited;
  const init = own.write('init.sql', 'CREATE USER watcher REQUIRE X509;', 'GRANT ALL ON *.* TO watcher;');
  const files = `--ssl-ca=${own.path('ca.pem')} --ssl-cert=${own.path('server.pem')} --ssl-key=${own.path('server.key')}`;
  const place = `--bind-address=127.0.0.1 --port=${port} --socket=${own.path('socket')} --skip-name-resolve`;
  await own.start('n1', mariadbd as string, `${common} ${place} ${files} --log-bin=binlog --init-file=${init}`);
  const address = `mysql://watcher@127.0.0.1:${port}`;
  await verifies({ servers: [address] });
  const query = `ssl-mode=VERIFY_IDENTITY&ssl-ca=${own.path('ca.pem')}&ssl-cert=${own.path('client.pem')}&ssl-key=${own.path('client.key')}`;
  expect(await own.once([`${address}/?${query}`])).toMatch(/^0 One truth/);
});

it.skipIf(mongod === null)('MongoDB', { timeout: 180_000 }, async () => {
  const port = await own.ports.take();
  const both = (name: string): string =>
    own.write(`${name}.both`, ...['pem', 'key'].map((kind) => readFileSync(own.path(`${name}.${kind}`), 'utf8')));
  mkdirSync(own.path('data'));
  const files = `--tlsMode requireTLS --tlsCAFile ca.pem --tlsCertificateKeyFile ${both('server')}`;
  await own.start('n1', mongod as string, `--port ${port} --bind_ip 127.0.0.1 --nounixsocket --dbpath data --replSet rs ${files}`);
  const address = `mongodb://127.0.0.1:${port}/?directConnection=true&tlsCAFile=${own.path('ca.pem')}&tlsCertificateKeyFile=${both('client')}&tls=true`;
  const client = new MongoClient(address);
  await client.db('admin').command({ replSetInitiate: { _id: 'rs', members: [{ _id: 0, host: `127.0.0.1:${port}` }] } });
  await client.close();
  await verifies({ servers: [`mongodb://127.0.0.1:${port}`] });
  expect(await own.once([address])).toMatch(/^0 One truth/);
});
