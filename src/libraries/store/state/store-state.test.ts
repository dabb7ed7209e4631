import { expect, it } from 'vitest';
import { byLevel } from '../../../../test/support/level.ts';
import { Random } from '../../../base/core/index.ts';
import { AlarmAction, AlarmType, etcdErrors, type RangeResponse } from '../messages/index.ts';
import { continueAt, restorePart, type SnapshotPart, StoreState, takeSnapshot, validateTxn } from './index.ts';
import { RandomCommands } from './testing.ts';

const ALL = { key: '\0', range_end: '\0' };
const text = (value: unknown): string =>
  JSON.stringify(value, (name, item) => (name === 'previous' ? undefined : typeof item === 'bigint' ? `${item}` : item));

function contents(state: StoreState): string {
  const snapshot = takeSnapshot(state);
  const parts: SnapshotPart[] = [];
  for (let part = snapshot.next(); part !== null; part = snapshot.next()) parts.push(part);
  snapshot.close();
  const leased = [...state.leases.values()].map(({ keys }) => [...keys].sort());
  return text([parts[0], parts.flatMap(({ leases = [] }) => leases), parts.flatMap(({ versions = [] }) => versions), leased]);
}

it('a snapshot that is read while commands and sweeps go on gives a state that answers like the original', () => {
  for (let seed = 1; seed <= byLevel({ test: 15, all: 500 }); seed++) {
    const random = new Random(seed);
    const commands = new RandomCommands(random);
    const [original, restored] = [new StoreState(), new StoreState()];
    const step = () => {
      const command = commands.command();
      if (command.txn && validateTxn(command.txn)) return [];
      if (command.put?.value === 'xy') command.put.value = 'large'.repeat(20_000);
      const answer = text(original.apply(command));
      commands.revision = original.keys.revision;
      original.keys.sweep(random.below(4));
      return [{ command, answer }];
    };
    Array.from({ length: 150 }, step);
    const snapshot = takeSnapshot(original);
    const later = Array.from({ length: 30 }, step).flat();
    for (let part = snapshot.next(); part !== null; part = snapshot.next()) {
      restorePart(restored, part);
      later.push(...Array.from({ length: 30 }, step).flat());
    }
    snapshot.close();
    for (const { command, answer } of later) expect(text(restored.apply(command)) === answer, `seed ${seed}`).toBe(true);
    expect(contents(restored) === contents(original), `seed ${seed}`).toBe(true);
    for (const state of [original, restored]) {
      state.apply({ compact: { revision: state.keys.revision } });
      state.keys.sweep(Number.POSITIVE_INFINITY);
    }
    expect(restored.sizeBytes).toBe(original.sizeBytes);
  }
});

it('ranges and counts over thousands of keys agree with a plain map, now and at an earlier revision', () => {
  const random = new Random(1);
  const state = new StoreState();
  const model = new Map<string, string>();
  let earlier = { revision: 1, model: new Map(model) };
  const drawKey = (): string => `${random.below(4000)}`;
  for (let step = 1; step <= 20_000; step++) {
    const key = drawKey();
    if (random.below(500) === 0) {
      const end = `${key.slice(0, 2)}z`;
      state.apply({ deleteRange: { key, range_end: end } });
      for (const known of model.keys()) if (known >= key && known < end) model.delete(known);
    } else {
      state.apply({ put: { key, value: `${step}` } });
      model.set(key, `${step}`);
    }
    state.keys.sweep(3);
    if (step % 1500 === 0) {
      state.apply({ compact: { revision: earlier.revision } });
      earlier = { revision: state.keys.revision, model: new Map(model) };
    }
    if (step % 500 !== 0) continue;
    for (const { revision, model: then } of [earlier, { revision: 0, model }]) {
      const [from = '', to = ''] = [drawKey(), drawKey()].sort();
      const keys = [...then.keys()].filter((known) => known >= from && known < to).sort();
      const { kvs = [], count } = state.range({ key: from, range_end: to, revision, limit: 5 }) as RangeResponse;
      expect([kvs.map((kv) => [kv.key, kv.value]), count]).toEqual([
        keys.slice(0, 5).map((known) => [known, then.get(known)]),
        keys.length,
      ]);
    }
  }
  expect(state.keys.keyCount).toBe(model.size);
});

it('deleting everything and compacting at that revision frees all memory, but not while a snapshot is open', () => {
  const state = new StoreState();
  for (let at = 0; at < 2000; at++) state.apply({ put: { key: `k${at % 1200}`, value: 'v' } });
  const snapshot = takeSnapshot(state);
  state.apply({ deleteRange: ALL });
  state.apply({ compact: { revision: state.keys.revision } });
  const size = state.sizeBytes;
  expect([state.keys.sweep(1e6), state.sizeBytes]).toEqual([false, size]);
  snapshot.close();
  expect([state.keys.sweep(10), state.keys.sweep(1e6), state.sizeBytes]).toEqual([true, false, 0]);
});

it('an expiry is void if the lease was renewed, or granted anew, after the leader proposed it', () => {
  const state = new StoreState();
  const grant = () => [state.apply({ grant: { ID: 5n, TTL: 2 } }), state.apply({ put: { key: 'lock', lease: 5n } })];
  const expiry = () => ({ expire: { ID: 5n, renewal: state.leases.get(5n)?.renewal } });
  grant();
  const first = expiry();
  state.apply({ renew: { ID: 5n } });
  state.apply(first);
  expect(state.keys.keyCount).toBe(1);
  state.apply(expiry());
  expect(state.keys.keyCount).toBe(0);
  grant();
  state.apply(first);
  expect(state.keys.keyCount).toBe(1);
});

it('the alarm NOSPACE refuses puts at any depth and new leases, and lets deletions, compactions and renewals through', () => {
  const state = new StoreState();
  state.apply({ grant: { ID: 5n, TTL: 2 } });
  state.apply({ put: { key: 'a' } });
  state.apply({ alarm: { action: AlarmAction.ACTIVATE, memberID: 1n, alarm: AlarmType.NOSPACE } });
  const nested = { txn: { success: [{ request_txn: { success: [{ request_put: { key: 'b' } }] } }] } };
  for (const command of [{ put: { key: 'b' } }, nested, { grant: { ID: 6n } }]) expect(state.apply(command)).toBe(etcdErrors.noSpace);
  expect(state.apply({ renew: { ID: 5n } })).toMatchObject({ TTL: 2 });
  expect(state.apply({ deleteRange: { key: 'a' } })).toMatchObject({ deleted: 1 });
  expect(state.apply({ compact: { revision: 3 } })).toEqual({ header: { revision: 3 } });
});

it('after a restore the history stays readable, and the revisions that the lost cluster may have used count as compacted', () => {
  const state = new StoreState();
  for (const value of ['1', '2']) state.apply({ put: { key: 'a', value } });
  continueAt(state, 1000);
  const valueAt = (revision: number) => (state.range({ key: 'a', revision }) as RangeResponse).kvs?.[0]?.value;
  expect([valueAt(2), valueAt(3), valueAt(1000)]).toEqual(['1', '2', '2']);
  expect(state.range({ key: 'a', revision: 4 })).toBe(etcdErrors.compacted);
  expect(state.apply({ put: { key: 'a' } })).toMatchObject({ header: { revision: 1001 } });
});
