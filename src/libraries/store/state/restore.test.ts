import { expect, it } from 'vitest';
import { CompareTarget, etcdErrors } from '../messages/index.ts';
import { type Command, continueAt, restorePart, StoreState, takeSnapshot } from './index.ts';

function copyOf(state: StoreState): StoreState {
  const [copy, snapshot] = [new StoreState(), takeSnapshot(state)];
  for (let part = snapshot.next(); part !== null; part = snapshot.next()) restorePart(copy, part);
  return copy;
}

it('a restored state gives no key a lease for as long as its longest lock, also one that was released', () => {
  const old = new StoreState();
  old.apply({ grant: { ID: 0xan, TTL: 300 } });
  old.apply({ grant: { ID: 0xbn, TTL: 3600 } });
  old.apply({ put: { key: 'job/a', lease: 0xan } });
  old.apply({ put: { key: 'no lock', lease: 0xbn } });
  old.apply({ revoke: { ID: 0xan } });
  const restored = copyOf(old);
  continueAt(restored, 1000);
  const state = copyOf(restored);
  const put = { key: 'job/b', lease: 0xbn };
  expect(state.lockWaitSeconds).toBe(300);
  expect([state.apply({ put }), state.apply({ txn: { success: [{ request_put: put }] } })]).toEqual([
    etcdErrors.restoreWait,
    etcdErrors.restoreWait,
  ]);
  expect(state.apply({ put: { key: 'no lock', lease: 0xbn } })).toMatchObject({ header: { revision: 1001 } });
  state.apply({ endLockWait: {} });
  expect(state.apply({ put })).toMatchObject({ header: { revision: 1002 } });
});

const plainPut = { key: '/locks/job', lease: 7n };
const guarded = (target: number) => ({ compare: [{ key: plainPut.key, target }], success: [{ request_put: plainPut }] });

it.each<[string, Command[], number]>([
  ['that was created under a condition', [{ txn: guarded(CompareTarget.CREATE) }], 300],
  ['that was written under a condition on its version', [{ txn: guarded(CompareTarget.VERSION) }], 300],
  [
    'that was written in a transaction within a condition',
    [{ txn: { ...guarded(CompareTarget.MOD), success: [{ request_txn: { success: [{ request_put: plainPut }] } }] } }],
    300,
  ],
  ['whose lease was renewed', [{ put: plainPut }, { renew: { ID: 7n } }], 300],
  ['that was only left to expire', [{ txn: { success: [{ request_put: plainPut }] } }], 60],
])('the wait after a restore, for a plain key %s', (_, commands, seconds) => {
  const old = new StoreState();
  for (const command of [{ grant: { ID: 7n, TTL: 300 } }, ...commands, { revoke: { ID: 7n } }]) old.apply(command);
  const restored = copyOf(old);
  continueAt(restored, 1000);
  expect(restored.lockWaitSeconds).toBe(seconds);
});

it('every lease in the backup of an earlier release counts as a lock', () => {
  const state = new StoreState();
  for (const part of [{ head: { revision: 2 } }, { leases: [{ ID: 7n, TTL: 300, renewal: 1 }] }]) restorePart(state, part);
  continueAt(state, 1000);
  expect(state.lockWaitSeconds).toBe(300);
});

it('a lease from a backup cannot be renewed, and a new one can', () => {
  const old = new StoreState();
  old.apply({ grant: { ID: 1n, TTL: 10 } });
  continueAt(old, 1000);
  const state = copyOf(old);
  state.apply({ grant: { ID: 2n, TTL: 10 } });
  expect([1n, 2n].map((ID) => state.apply({ renew: { ID } }))).toMatchObject([{ TTL: undefined }, { TTL: 10 }]);
});

it('the revisions that restores have skipped do not count as writes', () => {
  const state = new StoreState();
  const written = [1];
  for (const next of [100, 200, 0]) {
    for (const key of ['a', 'b']) written.push(state.apply({ put: { key } }) && state.keys.revision);
    if (next > 0) continueAt(state, next);
  }
  expect(written).toEqual([1, 2, 3, 101, 102, 201, 202]);
  expect(written.map((_, count) => state.keys.revisionBefore(count))).toEqual([202, 201, 200, 101, 100, 2, 1]);
});
