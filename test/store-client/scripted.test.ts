/** The client against a scripted server, for answers that a real one gives only by chance, and against bad input. */
import { once } from 'node:events';
import { readdirSync } from 'node:fs';
import { createServer } from 'node:http2';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { afterEach, expect, it } from 'vitest';
import { connectStore, type Lock, type StoreOptions } from '../../src/api/store.ts';
import { decode, encodeFrame } from '../../src/libraries/store/etcd/index.ts';
import { ErrorStatus, etcdErrors, type Method, methods } from '../../src/libraries/store/messages/index.ts';
import { take } from './contract-keys.ts';
import { aborted } from './contract-locks.ts';
import { config, Scope } from './servers.ts';

const scope = new Scope();
afterEach(() => scope.end());

type Fields = Record<string, unknown>;
type Script = { readonly [name in keyof typeof methods]?: (request: Fields, headers: Fields) => object | undefined };
const header = (revision: number, term = 1) => ({ cluster_id: 1n, revision, raft_term: term });

/** Calls without a script stay unanswered. */
async function scripted(script: Script): Promise<{ readonly endpoints: readonly string[] }> {
  const server = createServer();
  server.on('stream', (stream, headers) => {
    const [name, method] = Object.entries(methods).find(([, { grpcPath }]) => grpcPath === headers[':path']) as [
      keyof Script,
      Method<object, object>,
    ];
    stream.on('error', () => {});
    stream.once('data', (frame: Buffer) => {
      const request = decode(method.request, frame.subarray(5)) as Fields;
      const isProbe = name === 'txn' && Object.keys(request).length === 0;
      const answer =
        (isProbe && !script.status) || (name === 'status' && !script.status) ? { header: header(1) } : script[name]?.(request, headers);
      if (answer instanceof ErrorStatus)
        stream.respond({ 'grpc-status': answer.code, 'grpc-message': answer.message }, { endStream: true });
      else if (answer !== undefined) {
        stream.respond({}, { waitForTrailers: true });
        stream.on('wantTrailers', () => stream.sendTrailers({ 'grpc-status': 0 })).end(encodeFrame(method.response, answer));
      }
    });
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  // It closes only when the client has closed its connections.
  scope.defer(() => new Promise((resolve) => server.close(resolve)));
  return { endpoints: [`127.0.0.1:${(server.address() as AddressInfo).port}`] };
}

it.each(['timeout', 'timeoutAfterLeaderFailure', 'leaderChanged', 'stopped', 'noSpace', 'corrupt'] as const)(
  'a write that gets the error %s is uncertain, and is sent once',
  async (name) => {
    let writes = 0;
    const { endpoints } = await scripted({ txn: () => (writes++ === 0 ? etcdErrors[name] : { header: header(2), succeeded: true }) });
    await expect(scope.client(endpoints).put('k', 'v')).rejects.toMatchObject({ code: 'LC_UNCERTAIN', definite: false });
    expect(writes).toBe(1);
  },
);

it.each(['noLeader', 'tooManyRequests', 'diskFull'] as const)('a write that gets the error %s is sent again', async (name) => {
  let writes = 0;
  const { endpoints } = await scripted({ txn: () => (writes++ === 0 ? etcdErrors[name] : { header: header(2), succeeded: true }) });
  expect((await scope.client(endpoints).put('k', 'v')).revision).toBe(2);
});

it('a member that is behind answers neither a session read nor a local read', async () => {
  const { endpoints } = await scripted({
    range: ({ serializable }) => ({ header: header(serializable ? 4 : 5), kvs: [{ key: 'k', value: serializable ? 'old' : 'new' }] }),
  });
  const store = scope.client(endpoints);
  const fresh = { value: 'new', consistency: 'linearizable' };
  expect(await store.get('k', { consistency: 'session', session: '1.4' })).toMatchObject({ value: 'old', consistency: 'session' });
  expect(await store.get('k', { consistency: 'session', session: '1.5' })).toMatchObject(fresh);
  expect(await store.get('k', { consistency: 'session' })).toMatchObject(fresh);
  expect(await store.get('k', { consistency: 'local', maxAgeMs: 600_000 })).toMatchObject(fresh);
});

it('renewals that only a deposed leader acknowledges do not extend a lock', async () => {
  const lease = { header: header(2), ID: 7n, TTL: 2 };
  const { endpoints } = await scripted({
    leaseGrant: () => lease,
    leaseKeepAlive: () => lease,
    leaseRevoke: () => lease,
    txn: () => ({ header: header(2), succeeded: true }),
    range: () => ({ header: header(2, 2), kvs: [{ key: 'job/7', create_revision: 2, lease: 7n }] }),
  });
  const { signal } = await scope.client(endpoints).lock('job');
  await aborted(signal);
  expect(signal.reason.message).toContain('could not be renewed');
});

it('a deposed holder that reads the tick of its successor learns of the loss, and does not blame the clocks', async () => {
  const lease = { header: header(2), ID: 7n, TTL: 600 };
  let isDeposed = false;
  const { endpoints } = await scripted({
    leaseGrant: () => lease,
    leaseRevoke: () => lease,
    txn: () => ({ header: header(2), succeeded: true }),
    range: ({ key }) => {
      isDeposed ||= key === 'job.tick';
      if (key === 'job.tick') return { header: header(2), kvs: [{ key, value: '2000 8.1' }] };
      return { header: header(2), kvs: isDeposed ? [] : [{ key: 'job/7', create_revision: 2, lease: 7n }] };
    },
  });
  const stop = new AbortController();
  const errors: Error[] = [];
  let outcome: unknown;
  const work = async ({ claim }: Lock): Promise<void> => {
    outcome = await claim(1000).catch((error) => error.code);
    stop.abort();
  };
  await scope.client(endpoints).lead('job', work, { signal: stop.signal, onError: (error) => errors.push(error) });
  expect({ outcome, errors }).toEqual({ outcome: 'LC_LEASE_LOST', errors: [] });
});

it('a renewal that is answered with less than the full time shortens the lease', async () => {
  const lease = { header: header(2), ID: 7n, TTL: 2 };
  const { endpoints } = await scripted({ leaseGrant: () => lease, leaseKeepAlive: () => ({ ...lease, TTL: 1 }), leaseRevoke: () => lease });
  const { signal } = await scope.client(endpoints).lease();
  await aborted(signal);
  expect(signal.reason.message).toContain('could not be renewed');
});

it('two endpoints that lead to one member do not outvote a third', async () => {
  const member = (cluster_id: bigint): Script => {
    const answer = () => ({ header: { ...header(1), cluster_id, member_id: 1n } });
    return { status: answer, txn: answer, range: answer };
  };
  const [one, alias, other] = await Promise.all([scripted(member(1n)), scripted(member(1n)), scripted(member(2n))]);
  expect(await scope.client([...one.endpoints, ...alias.endpoints]).get('k')).toMatchObject({ revision: 1 });
  const store = scope.client([...one.endpoints, ...alias.endpoints, ...other.endpoints], { timeoutMs: 500 });
  await expect(store.get('k')).rejects.toMatchObject({ code: 'LC_UNAVAILABLE' });
});

it('a watch leaves a member that answers probes but applies nothing', async () => {
  let isStuck = false;
  const stuck = await scripted({
    range: () => (isStuck ? undefined : { header: header(1) }),
    watch: () => {
      isStuck = true;
      return undefined;
    },
  });
  const events = [{ kv: { key: 'k', value: 'v', mod_revision: 2 } }];
  const healthy = await scripted({ range: () => ({ header: header(2) }), watch: () => ({ header: header(2), events }) });
  const changes = await scope.client([...stuck.endpoints, ...healthy.endpoints], { probeTimeoutMs: 200 }).watch('k', { after: 1 });
  expect(await take(changes, 1)).toEqual(['put k v']);
});

it('a watch does not continue from a revision that a restore has skipped', async () => {
  const { endpoints } = await scripted({
    range: ({ revision }) => (revision === 5 ? etcdErrors.compacted : { header: header(1000) }),
    watch: () => ({ header: header(1000), events: [{ kv: { key: 'k', mod_revision: 1000 } }] }),
  });
  await expect((await scope.client(endpoints).watch('k', { after: 5 })).next()).rejects.toMatchObject({ code: 'LC_COMPACTED' });
});

it('a backup with a wrong checksum leaves no file', async () => {
  const server = await scripted({ range: () => ({ header: header(1) }), snapshot: () => ({ blob: 'x'.repeat(100) }) });
  const folder = scope.folder();
  const { code, err } = await config(server, 'backup', join(folder, 'backup'));
  expect([code, err, readdirSync(folder)]).toEqual([5, expect.stringContaining('does not match its SHA-256'), []]);
});

it.each<[object, string]>([
  [{ endpoints: 'https://root:se,cret@127.0.0.1:1' }, 'an endpoint must not contain a login: give the user and the password separately'],
  [{ endpoints: '' }, 'the list of endpoints is empty'],
  [{ endpoints: 'http://127.0.0.1:1/v3' }, 'is not of the form'],
  [{ endpoints: 'http://127.0.0.1:1', tls: {} }, 'is not encrypted, but TLS is configured'],
  [{ tls: { ca: '/etc/ca.pem' } }, 'give the contents of a PEM file'],
  [{ user: 'root' }, 'needs both a user and a password'],
  [{ hosts: [] }, '"hosts" would be ignored: the fields are endpoints'],
  [{ timeoutMs: Number.NaN }, 'timeoutMs must be'],
])('connectStore refuses %j', (options, message) => {
  expect(() => connectStore(options as StoreOptions)).toThrow(message);
});

it('bad arguments are refused before anything is sent', async () => {
  const server = await scripted({});
  const store = scope.client(server.endpoints);
  await expect(store.put('k', '\ud800')).rejects.toThrow('half a surrogate pair');
  await expect(store.put('k', 5 as never)).rejects.toThrow('must be a string or a Uint8Array');
  await expect(store.put('k', '', { fence: {} } as never)).rejects.toThrow('"fence" would be ignored: the fields are lease, when');
  await expect(store.put('k', '', { when: [{ key: 'k' } as never] })).rejects.toThrow('exactly one of');
  await expect(store.delete('', { prefix: true })).rejects.toThrow('the key to delete is empty');
  await expect(store.get('k', { consistency: 'local' } as never)).rejects.toThrow('needs a maxAgeMs');
  await expect(store.get('k', { consistency: 'session', session: 'x' })).rejects.toThrow('token is malformed');
  await expect(store.lock('job', { ttlMs: 10 })).rejects.toThrow('ttlMs must be');
  expect((await config(server, 'set', 'k')).err).toContain('either a VALUE or --file');
  expect((await config(server, 'set', 'k', 'v', '--prefix')).err).toContain('config set has no option --prefix');
  expect((await config(server, 'get', 'k', '--user', 'u', '--password', 'secret')).err).toMatch(/^LC_USAGE: --password takes env:NAME/);
});

it('a client uses the cluster that most of its endpoints lead to, and none if they are split evenly', async () => {
  const member = async (id: bigint) => {
    const answer = () => ({ header: { ...header(5), cluster_id: id }, kvs: [{ key: 'k', value: `of ${id}` }] });
    return (await scripted({ status: answer, txn: answer, range: answer })).endpoints[0] as string;
  };
  const endpoints = [await member(2n), await member(1n), await member(1n)];
  expect((await scope.client(endpoints).get('k')).value).toBe('of 1');
  const split = scope.client(endpoints.slice(0, 2), { timeoutMs: 2000 });
  await expect(split.put('k', 'v')).rejects.toMatchObject({ code: 'LC_UNAVAILABLE', definite: true });
});

it.each([
  ['a login', new ErrorStatus(3, 'etcdserver: user name is empty')],
  ['the role root', new ErrorStatus(7, 'etcdserver: permission denied')],
])('a client does not use an empty member when Status needs %s at the others', async (_, refusal) => {
  const member = async (id: bigint) => {
    const answer = () => ({ header: { ...header(5), cluster_id: id }, kvs: [{ key: 'k', value: `of ${id}` }] });
    return (await scripted({ status: id === 1n ? () => refusal : answer, txn: answer, range: answer })).endpoints[0] as string;
  };
  const [empty, ...real] = [await member(2n), await member(1n), await member(1n)];
  expect((await scope.client([empty, ...real]).get('k')).value).toBe('of 1');
  expect((await scope.client([...real, empty]).get('k')).value).toBe('of 1');
});

it.each(['linearizable', 'session'] as const)('a token that is met with silence is replaced (%s read)', async (consistency) => {
  let logins = 0;
  const { endpoints } = await scripted({
    authenticate: () => ({ header: header(1), token: `token.${++logins}` }),
    range: (_, { token }) => (token === 'token.1' ? undefined : { header: header(1), kvs: [{ key: 'k', value: 'v' }] }),
  });
  const store = scope.client(endpoints, { user: 'u', password: 'p', probeTimeoutMs: 200 });
  expect((await store.get('k', { consistency })).value).toBe('v');
});

it('a renewal passes the requests that wait for a place', async () => {
  let [reads, renewals] = [0, 0];
  const lease = { header: header(2), ID: 7n, TTL: 4 };
  const { endpoints } = await scripted({
    leaseGrant: () => lease,
    leaseRevoke: () => lease,
    leaseKeepAlive: () => {
      renewals++;
      return lease;
    },
    range: () => void reads++,
  });
  const store = scope.client(endpoints);
  await store.lease();
  const stop = new AbortController();
  const waiting = Promise.allSettled(Array.from({ length: 300 }, () => store.watch('k', { signal: stop.signal })));
  await expect.poll(() => reads, { timeout: 30_000 }).toBe(256);
  renewals = 0;
  await expect.poll(() => renewals, { timeout: 30_000 }).toBeGreaterThan(0);
  expect(reads).toBe(256);
  stop.abort();
  await waiting;
});

it('a request whose deadline passes before it waits for a place fails without a process warning', async () => {
  const warnings: string[] = [];
  const onWarning = ({ name }: Error): number => warnings.push(name);
  process.on('warning', onWarning);
  scope.defer(() => process.off('warning', onWarning));
  const store = scope.client((await scripted({})).endpoints, { timeoutMs: 1 });
  // The client reads the signal after it has set the deadline, so this stands in for a process that is paused there.
  const { signal } = new AbortController();
  Object.defineProperty(signal, 'aborted', {
    get() {
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 3);
      return false;
    },
  });
  const underWay = Promise.allSettled(Array.from({ length: 256 }, () => store.get('k')));
  await expect(store.get('k', { signal })).rejects.toMatchObject({ code: 'LC_UNAVAILABLE' });
  await underWay;
  expect(warnings).not.toContain('TimeoutNegativeWarning');
});
