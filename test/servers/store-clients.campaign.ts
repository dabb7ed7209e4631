/** Kubernetes' API server and Patroni, unchanged, on three members of our store. */
import { generateKeyPairSync } from 'node:crypto';
import { readFileSync } from 'node:fs';
import type { IncomingMessage } from 'node:http';
import { request } from 'node:https';
import { dirname, join } from 'node:path';
import { createInterface } from 'node:readline';
import { json } from 'node:stream/consumers';
import { expect, it } from 'vitest';
import { parseAllDocuments } from 'yaml';
import { findBinary } from '../../src/clusters/adapters/index.ts';
import { etcdErrors, methods } from '../../src/libraries/store/messages/index.ts';
import { condaBinary } from '../../tools/further-servers.ts';
import { root } from '../../tools/modules.ts';
import { patroni } from '../../tools/servers.ts';
import { binary, OwnServers } from '../support/own-servers.ts';
import { OwnStore } from '../support/own-store.ts';

const PATIENT = { timeout: 180_000, interval: 500 };
const SLOW = { timeout: 900_000 };
const MAPS = '/api/v1/namespaces/default/configmaps';

interface KubernetesObject {
  readonly kind: string;
  readonly metadata: { readonly name: string; readonly resourceVersion: string; readonly continue?: string };
  readonly data: { readonly n: string };
  readonly items: readonly KubernetesObject[];
}

async function startKubernetes(own: OwnServers, store: OwnStore) {
  const port = await own.ports.take();
  own.write(
    'accounts.key',
    generateKeyPairSync('rsa', { modulusLength: 2048 }).privateKey.export({ type: 'pkcs1', format: 'pem' }) as string,
  );
  own.write('tokens', 'test-token,admin,1,system:masters');
  const line = `--etcd-servers=${store.endpoints} --etcd-compaction-interval=5s --bind-address=127.0.0.1 --advertise-address=127.0.0.1
    --secure-port=${port} --endpoint-reconciler-type=none --service-cluster-ip-range=127.0.1.0/24 --token-auth-file=tokens
    --tls-cert-file=server.pem --tls-private-key-file=server.key --service-account-issuer=https://127.0.0.1
    --service-account-key-file=accounts.key --service-account-signing-key-file=accounts.key --authorization-mode=RBAC`;
  await own.start('kubernetes', condaBinary('kubernetes') ?? 'kube-apiserver', line);
  const [ca, headers] = [readFileSync(own.path('ca.pem')), { authorization: 'Bearer test-token', 'content-type': 'application/json' }];
  const open = (method: string, path: string, body?: object) =>
    new Promise<IncomingMessage>((resolve, reject) => {
      request({ host: '127.0.0.1', port, path, method, ca, headers }, resolve).on('error', reject).end(JSON.stringify(body));
    });
  await expect.poll(async () => (await open('GET', '/readyz')).resume().statusCode, PATIENT).toBe(200);
  return {
    open,
    call: async (method: string, path: string, body?: object) => (await json(await open(method, path, body))) as KubernetesObject,
  };
}

it('Kubernetes accepts the shipped manifests, and their pod under the restricted security standard', SLOW, async ({ onTestFinished }) => {
  const own = new OwnServers();
  const store = await OwnStore.start(own.path('store'));
  onTestFinished(() => store.end().finally(() => own.end()));
  const { open, call } = await startKubernetes(own, store);
  await call('POST', '/api/v1/namespaces', { metadata: { name: 'strict', labels: { 'pod-security.kubernetes.io/warn': 'restricted' } } });
  const manifests = parseAllDocuments(readFileSync(join(root, 'examples/store-service/statefulset.yaml'), 'utf8')).map((one) => one.toJS());
  const create = async (manifest: { apiVersion: string; kind: string }) => {
    const group = `/${manifest.apiVersion === 'v1' ? 'api' : 'apis'}/${manifest.apiVersion}`;
    const response = await open(
      'POST',
      `${group}/namespaces/strict/${manifest.kind.toLowerCase()}s?fieldValidation=Strict&dryRun=All`,
      manifest,
    );
    return [((await json(response)) as KubernetesObject).kind, response.headers.warning];
  };
  for (const manifest of manifests) expect(await create(manifest)).toEqual([manifest.kind, undefined]);
  // The controls: both checks are on.
  const [, , statefulSet] = manifests;
  delete statefulSet.spec.template.spec.securityContext;
  expect(await create(statefulSet)).toEqual(['StatefulSet', expect.stringContaining('PodSecurity')]);
  expect((await create({ ...statefulSet, misspelt: true }))[0]).toBe('Status');
});

it(
  'Kubernetes lists in pages and watches through compactions, a kill of the leader and a kill of all',
  SLOW,
  async ({ onTestFinished }) => {
    const own = new OwnServers();
    const store = await OwnStore.start(own.path('store'));
    onTestFinished(() => store.end().finally(() => own.end()));
    const { open, call } = await startKubernetes(own, store);
    const names = Array.from({ length: 25 }, (_, at) => `map-${at + 10}`);
    for (const name of names)
      await expect.poll(async () => (await call('POST', MAPS, { metadata: { name } })).kind, PATIENT).toBe('ConfigMap');
    const seen: string[] = [];
    const watch = await open('GET', `${MAPS}?watch=1&resourceVersion=${(await call('GET', MAPS)).metadata.resourceVersion}`);
    createInterface(watch)
      .on('error', () => {})
      .on('line', (line) => seen.push(`${JSON.parse(line).type} ${JSON.parse(line).object.data?.n}`));
    const update = async (n: string): Promise<void> => {
      await expect
        .poll(async () => (await call('PUT', `${MAPS}/map-10`, { metadata: { name: 'map-10' }, data: { n } })).data?.n, PATIENT)
        .toBe(n);
      await expect.poll(() => seen.at(-1), PATIENT).toBe(`MODIFIED ${n}`);
      const listed: string[] = [];
      for (let next: string | undefined = ''; next !== undefined; ) {
        const page = await call('GET', `${MAPS}?limit=7&continue=${next}`);
        listed.push(...page.items.map(({ metadata }) => metadata.name));
        next = page.metadata.continue;
      }
      expect(listed).toEqual(names);
    };
    await update('1');
    await expect.poll(() => store.clients[0]?.try(methods.range, { key: 'a', revision: 5 }), PATIENT).toEqual(etcdErrors.compacted);
    const leader = await store.leader();
    await store.kill(leader);
    await update('2');
    await Promise.all([0, 1, 2].map((at) => store.kill(at)));
    for (const at of [0, 1, 2]) store.startMember(at);
    await update('3');
    await call('DELETE', `${MAPS}/map-10`);
    await expect.poll(() => seen, PATIENT).toEqual(['MODIFIED 1', 'MODIFIED 2', 'MODIFIED 3', 'DELETED 3']);
  },
);

async function startPatroni(own: OwnServers, name: string, store: OwnStore): Promise<(path: string) => Promise<number>> {
  const [api, sql] = [`127.0.0.1:${await own.ports.take()}`, `127.0.0.1:${await own.ports.take()}`];
  const settings = {
    name,
    scope: 'main',
    etcd3: { hosts: store.endpoints.map((url) => new URL(url).host) },
    watchdog: { mode: 'off' },
    restapi: { listen: api, connect_address: api },
    bootstrap: { dcs: { ttl: 20, loop_wait: 1, retry_timeout: 9 }, initdb: ['no-sync', { locale: 'C' }, { auth: 'trust' }] },
    postgresql: {
      listen: sql,
      connect_address: sql,
      data_dir: own.path(name),
      pgpass: own.path(`${name}.pgpass`),
      bin_dir: dirname(binary('postgres', 'postgres')),
      authentication: { superuser: { username: 'postgres' }, replication: { username: 'replicator' } },
      basebackup: ['no-sync', { checkpoint: 'fast' }],
      parameters: { unix_socket_directories: '', fsync: 'off' },
    },
  };
  await own.start(name, findBinary(patroni) ?? 'patroni', own.write(`${name}.yaml`, JSON.stringify(settings)), { user: 'postgres' });
  return async (path) => (await fetch(`http://${api}${path}`)).status;
}

it(
  'Patroni keeps its primary through a kill of our leader, and promotes the replica when the primary dies',
  SLOW,
  async ({ onTestFinished }) => {
    const own = new OwnServers();
    own.giveToPostgres();
    const store = await OwnStore.start(own.path('store'));
    const crash = async (name: string): Promise<void> => {
      // Patroni detaches its PostgreSQL.
      await own.processes.kill(name);
      const pgCtl = join(dirname(binary('postgres', 'postgres')), 'pg_ctl');
      await (await own.start('tool', pgCtl, `stop -m immediate -D ${name}`, { user: 'postgres' })).exited;
    };
    onTestFinished(async () => {
      for (const name of ['p1', 'p2']) await crash(name);
      await store.end().finally(() => own.end());
    });
    const first = await startPatroni(own, 'p1', store);
    await expect.poll(() => first('/primary'), PATIENT).toBe(200);
    const second = await startPatroni(own, 'p2', store);
    await expect.poll(() => second('/replica'), PATIENT).toBe(200);
    const holder = async () => (await store.clients[await store.leader()]?.call(methods.range, { key: '/service/main/leader' }))?.kvs?.[0];
    const before = await holder();
    await store.kill(await store.leader());
    expect([await holder(), await first('/primary')]).toEqual([{ ...before, value: 'p1' }, 200]);
    await crash('p1');
    await expect.poll(() => second('/primary'), PATIENT).toBe(200);
    expect((await holder())?.value).toBe('p2');
  },
);
