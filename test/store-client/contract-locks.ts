/** The part of the client's contract that concerns leases, locks and elections. */
import { once } from 'node:events';
import { expect, it } from 'vitest';
import type { Lock } from '../../src/api/store.ts';
import { encodeFrame } from '../../src/libraries/store/etcd/index.ts';
import { LeaseId } from '../../src/libraries/store/messages/index.ts';
import type { Setting } from './contract-keys.ts';
import { etcdctl, etcdctlBinary } from './servers.ts';

const LONG = { ttlMs: 600_000 };
export const aborted = async (signal: AbortSignal): Promise<unknown> => signal.aborted || once(signal, 'abort');
const queued = (t: Setting, name: string, count: number): Promise<void> =>
  expect.poll(async () => (await t.store.list(`${name}/`)).entries.length).toBe(count);

export function lockContract(t: Setting): void {
  it('a lease is renewed beyond its time to live, and takes its keys with it', async () => {
    const proxy = await t.scope.proxy(t.server);
    const lease = await t.scope.client(proxy.endpoints).lease({ ttlMs: 3000 });
    await t.store.put('leased', 'x', { lease });
    let renewals = 0;
    const renewal = encodeFrame(LeaseId, { ID: BigInt(`0x${lease.id}`) });
    proxy.onRequest = (bytes) => bytes.includes(renewal) && renewals++;
    await expect.poll(() => renewals).toBeGreaterThan(4);
    expect([(await t.store.get('leased')).entry?.lease, lease.signal.aborted]).toEqual([lease.id, false]);
    await lease.revoke();
    expect([(await t.store.get('leased')).value, lease.signal.aborted]).toEqual([undefined, true]);
  });

  it('contenders hold a lock one at a time, with rising tokens', async () => {
    const tokens: number[] = [];
    const increment = async (): Promise<void> => {
      const lock = await t.store.lock('mutex', LONG);
      tokens.push(lock.token);
      await t.store.put('counter', String(Number((await t.store.get('counter')).value ?? 0) + 1), { when: [lock.fence] });
      await lock.release();
    };
    await Promise.all(Array.from({ length: 12 }, increment));
    expect([(await t.store.get('counter')).value, tokens]).toEqual(['12', [...new Set(tokens)].sort((a, b) => a - b)]);
  });

  it('a waiter that gives up leaves no key, and does not let its successor past the holder', async () => {
    const holder = await t.store.lock('queue', { ...LONG, value: 'holder' });
    const giveUp = new AbortController();
    const second = t.store.lock('queue', { ...LONG, signal: giveUp.signal }).catch((error) => error);
    await queued(t, 'queue', 2);
    const third = t.store.lock('queue', LONG).then((lock) => ({ lock, wasReleased: holder.signal.aborted }));
    await queued(t, 'queue', 3);
    giveUp.abort('enough');
    expect([await second, await t.store.tryLock('queue')]).toEqual(['enough', null]);
    expect([(await t.store.list('queue/')).entries.length, await t.store.leader('queue')]).toEqual([
      2,
      { value: 'holder', token: holder.token },
    ]);
    await (await t.store.lock('queue/nested', LONG)).claim(1);
    await holder.release();
    expect((await third).wasReleased).toBe(true);
  });

  it('a waiter whose key was deleted queues again instead of taking the lock', async () => {
    const holder = await t.store.lock('requeue', LONG);
    const waiter = t.store.lock('requeue', LONG);
    await queued(t, 'requeue', 2);
    const waiting = (await t.store.list('requeue/')).entries.find(({ key }) => key !== holder.fence.key);
    const { revision } = await t.store.delete(waiting?.key ?? '');
    await holder.release();
    expect((await waiter).token).toBeGreaterThan(revision);
  });
}

export function lockLossContract(t: Setting): void {
  it('a holder learns that its key was deleted or its lease revoked, and its fence fails', async () => {
    const removals = [(key: string) => t.store.delete(key), (key: string) => etcdctl(t.server, 'lease', 'revoke', key.split('/')[1] ?? '')];
    for (const remove of removals) {
      const lock = await t.store.lock('taken', LONG);
      await remove(lock.fence.key as string);
      await expect(t.store.put('fenced', 'x', { when: [lock.fence] })).rejects.toMatchObject({ code: 'LC_CONDITION' });
      await aborted(lock.signal);
      expect(lock.signal.reason).toMatchObject({ code: 'LC_LEASE_LOST' });
    }
  });

  it('the signal of a holder that is cut off aborts before the next holder starts', async () => {
    const proxy = await t.scope.proxy(t.server);
    const first = await t.scope.client(proxy.endpoints).lock('cut', { ttlMs: 2000 });
    proxy.mode = 'silent';
    let hasAborted = false;
    first.signal.addEventListener('abort', () => {
      hasAborted = true;
    });
    const second = await t.store.lock('cut', LONG);
    expect([hasAborted, second.token > first.token]).toEqual([true, true]);
  });

  it('after a blocked event loop the signal is aborted before any timer has run', async () => {
    const lock = await t.store.lock('blocked', { ttlMs: 2000 });
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1900);
    expect(() => lock.signal.throwIfAborted()).toThrow('could not be renewed');
  });
}

export function electionContract(t: Setting): void {
  it('etcdctl lock and elect contend with this client', async () => {
    const endpoints = `--endpoints=${t.server.endpoints.join(',')}`;
    for (const words of [
      ['lock', 'shared-lock'],
      ['elect', 'shared-election', 'theirs'],
    ]) {
      const name = words[1] as string;
      const ours = await t.store.lock(name, LONG);
      const theirs = t.scope.spawn(etcdctlBinary ?? 'etcdctl', [endpoints, '--dial-timeout=60s', ...words]);
      await queued(t, name, 2);
      expect(theirs.output()).toBe('');
      await ours.release();
      await expect.poll(theirs.output).toContain(`${name}/`);
      expect([await t.store.tryLock(name), (await t.store.leader(name))?.value]).toEqual([null, words[2] ?? '']);
      theirs.child.kill('SIGINT');
      await t.store.lock(name, LONG);
    }
  });

  it('a leader that lost its lock campaigns again, but only after its work has ended', async () => {
    const [terms, log] = [[] as Lock[], [] as string[]];
    const leading = t.store.lead('again', async (lock) => {
      log.push('start');
      if (terms.push(lock) === 2) return;
      await t.store.delete(lock.fence.key);
      await aborted(lock.signal);
      log.push(`contenders: ${(await t.store.list('again/')).entries.length}`);
      lock.signal.throwIfAborted();
    });
    await leading;
    expect([log, await t.store.leader('again')]).toEqual([['start', 'contenders: 0', 'start'], undefined]);
    await expect(t.store.lead('again', () => Promise.reject(new Error('own mistake')))).rejects.toThrow('own mistake');
  });

  it('close keeps the leadership until the work has ended, and then leaves no key', async () => {
    const client = t.scope.client(t.server.endpoints);
    let leaderWhileStopping: unknown;
    const work = async ({ signal }: Lock): Promise<void> => {
      await aborted(signal);
      await client.put('stopping', 'a write that a revocation would precede');
      leaderWhileStopping = (await t.store.leader('closing'))?.value;
    };
    await t.store.lock('closing-other', LONG);
    const waiter = client.lock('closing-other', LONG).catch((error) => error.code);
    const started = new Promise(
      (resolve) => void client.lead('closing', (lock) => [resolve(null), work(lock)][1], { ...LONG, value: 'me' }),
    );
    await Promise.all([started, queued(t, 'closing-other', 2)]);
    await client.close();
    expect([leaderWhileStopping, await waiter, (await t.store.list('closing')).entries.length]).toEqual(['me', 'LC_CLOSED', 1]);
    await expect(client.get('x')).rejects.toMatchObject({ code: 'LC_CLOSED' });
  });
}

export function claimContract(t: Setting): void {
  it('a tick from a clock that was ahead blocks claims, which is reported once, until its key is deleted', async () => {
    await t.store.lead('ahead', ({ claim }) => claim(9000), LONG);
    const errors: Error[] = [];
    const work = async ({ claim }: Lock): Promise<void> => {
      expect([await claim(9000), errors]).toEqual([false, []]);
      expect([await claim(1000), await claim(2000)]).toEqual([false, false]);
      await t.store.delete('ahead.tick');
      expect(await claim(3000)).toBe(true);
    };
    await t.store.lead('ahead', work, { ...LONG, onError: (error) => errors.push(error) });
    expect(errors).toMatchObject([{ code: 'LC_CLOCK', message: expect.stringMatching(/tick 1000 .* 9000.* delete the key "ahead.tick"/) }]);
  });

  it('a tick is claimed once, also across holders and a lost answer', async () => {
    const proxy = await t.scope.proxy(t.server);
    const first = await t.scope.client(proxy.endpoints).lock('ticks', LONG);
    proxy.loseAnswerTo = '1000 ';
    expect([await first.claim(1000), proxy.loseAnswerTo]).toEqual([true, null]);
    expect((await Promise.all([first.claim(2000), first.claim(2000)])).sort()).toEqual([false, true]);
    await first.release();
    const second = await t.store.lock('ticks', LONG);
    expect([await second.claim(2000), await second.claim(3000)]).toEqual([false, true]);
    await expect(first.claim(4000)).rejects.toMatchObject({ code: 'LC_LEASE_LOST' });
  });
}
