/** The part of the client's contract that concerns keys, reads and watches. */
import { expect, it } from 'vitest';
import type { Change, Store } from '../../src/api/store.ts';
import type { Scope, Server } from './servers.ts';

export interface Setting {
  readonly scope: Scope;
  readonly server: Server;
  /** A client that is connected directly. */
  readonly store: Store;
  /** Starts a second, empty server of the same kind. */
  another(): Promise<Server>;
}

export async function take(changes: AsyncIterator<Change>, count: number): Promise<string[]> {
  const taken: string[] = [];
  while (taken.length < count) {
    const { type, key, entry } = (await changes.next()).value as Change;
    taken.push(`${type} ${key} ${entry?.value ?? ''}`.trim());
  }
  return taken;
}

export async function fill(store: Store, prefix: string, count: number): Promise<void> {
  for (let first = 0; first < count; first += 100) {
    const numbers = Array.from({ length: Math.min(100, count - first) }, (_, i) => first + i);
    await store.transaction({ run: numbers.map((i) => ({ put: prefix + String(i).padStart(6, '0'), value: String(i) })) });
  }
}

export function keysContract(t: Setting): void {
  it('put, get and delete report values, versions and revisions', async () => {
    const first = await t.store.put('k/a', 'one');
    const second = await t.store.put('k/a', '');
    const entry = { key: 'k/a', value: '', createRevision: first.revision, modRevision: second.revision, version: 2 };
    expect(await t.store.get('k/a')).toMatchObject({ value: '', entry, consistency: 'linearizable' });
    expect(await t.store.get('k/a', { revision: first.revision })).toMatchObject({ value: 'one', revision: first.revision });
    expect((await t.store.delete('k/a')).deleted).toBe(1);
    expect((await t.store.get('k/a')).value).toBeUndefined();
  });

  it('binary and unusual keys and values come back unchanged', async () => {
    const texts = ['\ufeffbom', 'a\0b', '🙂 ü', '__proto__', ' \n'];
    for (const text of texts) await t.store.put(`odd/${text}`, text);
    for (const text of texts) expect((await t.store.get(`odd/${text}`)).entry).toMatchObject({ key: `odd/${text}`, value: text });
    const everyByte = Uint8Array.from({ length: 256 }, (_, i) => i);
    const keys = [[0xfe, 0xff], [0xfe, 0xff, 0xff], [0xff], [0xff, 0xff, 0]];
    for (const key of keys) await t.store.put(Uint8Array.from(key), everyByte.subarray(1));
    const listed = async (...prefix: number[]) =>
      (await t.store.list(Uint8Array.from(prefix))).entries.map(({ keyBytes }) => [...keyBytes]);
    expect([await listed(0xfe, 0xff), await listed(0xff)]).toEqual([keys.slice(0, 2), keys.slice(2)]);
    expect([...((await t.store.get(Uint8Array.of(0xff))).entry?.valueBytes ?? [])]).toEqual([...everyByte.subarray(1)]);
  });

  it('a transaction runs one branch at one revision', async () => {
    const transaction = {
      when: [{ key: 'txn/a', version: 0 }],
      run: [{ put: 'txn/a', value: '1' }, { put: 'txn/b', value: '2' }, { get: 'txn/a' }],
      otherwise: [{ get: 'txn/none' }, { get: 'txn/b' }],
    };
    const { revision, ...first } = await t.store.transaction(transaction);
    expect(first).toMatchObject({ succeeded: true, entries: [{ value: '1', modRevision: revision }] });
    expect(await t.store.transaction(transaction)).toMatchObject({ succeeded: false, entries: [undefined, { modRevision: revision }] });
    expect(await t.store.transaction({ when: [{ key: 'txn/a', is: '>', value: '1' }] })).toMatchObject({ succeeded: false, entries: [] });
    await expect(t.store.put('txn/a', 'x', { when: [{ key: 'txn/a', value: '' }] })).rejects.toMatchObject({ code: 'LC_CONDITION' });
  });

  it('a refused write says that it certainly failed', async () => {
    const refused = { code: 'LC_REFUSED', definite: true };
    for (const size of [1_700_000, 5_000_000]) await expect(t.store.put('big', new Uint8Array(size))).rejects.toMatchObject(refused);
    const twice = { put: 'twice', value: '' };
    await expect(t.store.transaction({ run: [twice, twice] })).rejects.toMatchObject(refused);
    await expect(t.store.put('big', '', { lease: { id: 'abc' } })).rejects.toMatchObject({ code: 'LC_LEASE_LOST', definite: true });
  });
}

export function failureContract(t: Setting): void {
  it('a write whose answer is lost is uncertain, and is not sent again', async () => {
    const proxy = await t.scope.proxy(t.server);
    proxy.loseAnswerTo = 'lost/put';
    const client = t.scope.client([...proxy.endpoints, ...t.server.endpoints]);
    await expect(client.put('lost/put', 'x')).rejects.toMatchObject({ code: 'LC_UNCERTAIN', definite: false });
    expect((await client.get('lost/put')).entry?.version).toBe(1);
  });

  it('a write goes to the next member if the first is down or silent', async () => {
    const [down, silent] = [await t.scope.proxy(t.server), await t.scope.proxy(t.server)];
    [down.mode, silent.mode] = ['refuse', 'silent'];
    const client = t.scope.client([...down.endpoints, ...silent.endpoints, ...t.server.endpoints], { probeTimeoutMs: 1000 });
    await client.put('failover', 'x');
    expect([(await t.store.get('failover')).entry?.version, down.connections > 0, silent.connections > 0]).toEqual([1, true, true]);
  });
}

export function readContract(t: Setting): void {
  it('a list in many pages shows one revision although keys change meanwhile', async () => {
    await fill(t.store, 'many/', 1500);
    const proxy = await t.scope.proxy(t.server);
    let changes = 0;
    proxy.onRequest = (bytes) => bytes.includes('many/00') && t.store.delete(`many/00${1499 - changes++}`);
    const { entries } = await t.scope.client(proxy.endpoints).list('many/');
    expect(entries.map(({ value }) => Number(value))).toEqual(Array.from({ length: 1500 }, (_, i) => i));
    expect(changes).toBeGreaterThan(1);
  });

  it('each read says which guarantee it got', async () => {
    const { session } = await t.store.put('modes', 'x');
    const other = t.scope.client(t.server.endpoints);
    expect(await other.get('modes', { consistency: 'session', session })).toMatchObject({
      value: 'x',
      consistency: 'session',
      ageMs: Infinity,
    });
    const local = { consistency: 'local', maxAgeMs: 600_000 } as const;
    expect((await other.get('modes', local)).consistency).toBe('linearizable');
    const confirmedBefore = performance.now();
    await t.store.get('modes');
    const elapsedMs = performance.now() - confirmedBefore;
    const { consistency, ageMs } = await other.get('modes', local);
    expect([consistency, ageMs > elapsedMs, ageMs < 600_000]).toEqual(['local', true, true]);
    expect((await other.get('modes', { consistency: 'local', maxAgeMs: 0 })).consistency).toBe('linearizable');
    for (const foreign of ['1.1', `${session}000`])
      await expect(other.get('modes', { consistency: 'session', session: foreign })).rejects.toMatchObject({ code: 'LC_REPLACED' });
  });
}

export function watchContract(t: Setting): void {
  it('a watch delivers each change once across cut connections', async () => {
    const proxy = await t.scope.proxy(t.server);
    await t.store.put('w/before', 'x');
    const changes = await t.scope.client(proxy.endpoints).watch('w/', { prefix: true });
    for (let round = 0; round < 4; round++) {
      await t.store.transaction({ run: ['a', 'b'].map((key) => ({ put: `w/${key}`, value: String(round) })) });
      expect(await take(changes, 1)).toEqual([`put w/a ${round}`]);
      proxy.cut();
      await t.store.delete('w/a');
      expect(await take(changes, 2)).toEqual([`put w/b ${round}`, 'delete w/a']);
    }
    const waiting = changes.next();
    await changes.return?.();
    expect((await waiting).done).toBe(true);
  });

  it('a watch leaves a connection that has silently died', async () => {
    const proxy = await t.scope.proxy(t.server);
    const changes = await t.scope.client([...proxy.endpoints, ...t.server.endpoints], { probeTimeoutMs: 500 }).watch('silent');
    await t.store.put('silent', '1');
    expect(await take(changes, 1)).toEqual(['put silent 1']);
    proxy.mode = 'silent';
    await t.store.put('silent', '2');
    expect(await take(changes, 1)).toEqual(['put silent 2']);
  });

  it('a watch reports a compaction that hides a delete', async () => {
    const { revision } = await t.store.put('compacted', 'x');
    await t.store.compact((await t.store.delete('compacted')).revision);
    const changes = await t.store.watch('compacted', { after: revision });
    await expect(changes.next()).rejects.toMatchObject({ code: 'LC_COMPACTED', data: { revision } });
    await expect(t.store.get('compacted', { revision })).rejects.toMatchObject({ code: 'LC_COMPACTED' });
  });

  it('a watch reports that another cluster answers', async () => {
    const proxy = await t.scope.proxy(t.server);
    const changes = await t.scope.client(proxy.endpoints).watch('replaced');
    proxy.target = (await t.another()).endpoints[0] as string;
    proxy.cut();
    await expect(changes.next()).rejects.toMatchObject({ code: 'LC_REPLACED' });
  });

  it('a watch that nobody reads does not block the other requests of its client', async () => {
    const client = t.scope.client(t.server.endpoints);
    const changes = await client.watch('unread');
    await client.put('unread', 'first');
    await take(changes, 1);
    for (let i = 0; i < 24; i++) await client.put('unread', new Uint8Array(1_000_000).fill(i));
    for (let i = 0; i < 24; i++) expect(((await changes.next()).value as Change).entry?.valueBytes[0]).toBe(i);
    await t.store.compact((await client.delete('unread')).revision);
  });
}
