/** The client against an etcd with TLS, logins and roles. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { inspect } from 'node:util';
import { afterEach, describe, expect, it } from 'vitest';
import { hasOpenssl, makeCertificates } from '../support/own-certificates.ts';
import { limitSchema } from './contract-config.ts';
import { take } from './contract-keys.ts';
import { config, etcdctl, lacksEtcd, Scope, type Server } from './servers.ts';

const scope = new Scope();
afterEach(() => scope.end());

const PASSWORD = 'correct-horse';
const asRoot = (server: Server, line: string): Promise<string> => etcdctl(server, '--user=root:root', ...line.split(' '));

async function enableLogin(server: Server): Promise<void> {
  const lines = ['user add root:root', `user add shop:${PASSWORD}`, 'role add shop', 'user grant-role root root'];
  lines.push('role grant-permission shop --prefix=true readwrite shop/', 'user grant-role shop shop', 'auth enable');
  for (const line of lines) await etcdctl(server, ...line.split(' '));
}

describe.skipIf(lacksEtcd || !hasOpenssl)('the client on a secured etcd (needs etcd, etcdctl and openssl)', () => {
  it('mutual TLS works, and each wrong certificate is named', async () => {
    const folder = scope.folder();
    makeCertificates(folder);
    const path = (name: string): string => join(folder, name);
    const pem = (name: string): Buffer => readFileSync(path(name));
    const tls = { ca: pem('ca.pem'), cert: pem('client.pem'), key: pem('locked.key'), passphrase: 'hidden' };
    const flags = [`--cert-file=${path('misnamed.pem')}`, `--key-file=${path('misnamed.key')}`, `--trusted-ca-file=${path('ca.pem')}`];
    const named = { ...tls, serverName: 'db.test' };
    const server = await scope.etcd({ flags: [...flags, '--client-cert-auth'], tls: named });
    await scope.client(server.endpoints, { tls: named }).put('a', '1');
    const failure = (options: object) =>
      scope
        .client(server.endpoints, { tls: options })
        .put('a', '2')
        .catch((error) => `${error.code} ${error.message}`);
    expect(await failure(tls)).toMatch(/^LC_UNAVAILABLE .*TLS failed: ERR_TLS_CERT_ALTNAME_INVALID/);
    expect(await failure({ ...named, ca: pem('other-ca.pem') })).toMatch(/^LC_UNAVAILABLE .*TLS failed: .*(VERIFY|SELF_SIGNED)/);
    expect(await failure({ ca: tls.ca, serverName: 'db.test' })).toMatch(/^LC_UNAVAILABLE .*TLS failed: .*CERTIFICATE/);
    expect(() => failure({ ...named, passphrase: 'wrong' })).toThrow('its passphrase is wrong');

    const plainName = await scope.etcd({ flags: [...flags.map((flag) => flag.replace('misnamed', 'server')), '--client-cert-auth'], tls });
    const files = ['--cacert', path('ca.pem'), '--cert', path('client.pem'), '--key', path('client.key')];
    expect((await config(plainName, 'set', 'a', '1', ...files)).out).toBe('Set a at revision 2.\n');
  });

  it('a user with one prefix can use everything there, also after its token has expired or the roles have changed', async () => {
    const server = await scope.etcd({ flags: ['--bcrypt-cost=4', '--auth-token-ttl=1'] });
    const proxy = await scope.proxy(server);
    const store = scope.client(proxy.endpoints, { user: 'shop', password: PASSWORD });
    await store.put('shop/a', 'before the login was enabled');
    await enableLogin(server);
    const changes = await store.watch('shop/a');
    await store.put('shop/a', '1');
    expect(await take(changes, 1)).toEqual(['put shop/a 1']);
    let logins = 0;
    proxy.onRequest = (bytes) => bytes.includes(PASSWORD) && logins++;
    // Each use extends a token, so only a pause lets it expire.
    while (logins === 0) await sleep(2200).then(() => store.get('shop/a'));
    await asRoot(server, 'role add other');
    proxy.cut();
    await store.get('shop/a');
    await store.put('shop/a', '2');
    expect([await take(changes, 1), (await store.get('shop/a')).entry?.version]).toEqual([['put shop/a 2'], 3]);
    await store.lead('shop/job', async ({ claim }) => expect(await claim(1)).toBe(true));
    await (await store.config('shop/settings', limitSchema)).set({ limit: 3 });
    expect((await store.list('shop/')).entries.map(({ key }) => key)).toEqual(['shop/a', 'shop/job.tick', 'shop/settings']);

    const denied = { code: 'LC_DENIED', definite: true };
    await expect(store.put('other', '')).rejects.toMatchObject(denied);
    await expect(store.lead('other', () => {})).rejects.toMatchObject(denied);
    await expect(scope.client(server.endpoints).get('shop/a')).rejects.toThrow('give a user and a password');
    const wrong = scope.client(server.endpoints, { user: 'shop', password: 'wrong-horse' });
    const error = await wrong.put('shop/a', '').catch((thrown) => thrown);
    expect(error).toMatchObject(denied);
    expect(inspect([error, wrong, store], { depth: 9, showHidden: true })).not.toContain('horse');

    const file = join(scope.folder(), 'password');
    writeFileSync(file, `${PASSWORD}\n`);
    const login = ['--user', 'shop', '--password', `file:${file}`];
    expect((await config(server, 'rollback', 'shop/a', ...login)).code).toBe(0);
    expect((await config(server, 'backup', `${file}.backup`, ...login)).err).toMatch(/^LC_DENIED/);
  });
});
