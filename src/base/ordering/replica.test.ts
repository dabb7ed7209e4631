import fc from 'fast-check';
import { expect, test } from 'vitest';
import type { Reply, Request, Value } from '../core/index.ts';
import { Writer } from '../core/index.ts';
import { KeyValue, openSession, Replica } from './index.ts';
import { EffectLog, SoloOrder } from './testing.ts';

function setUp(snapshotEvery = 0, maxSessions = 100) {
  const order = new SoloOrder();
  const replica = new Replica(order, new KeyValue(), { snapshotEvery, maxSessions, maxWaitingReads: 10 });
  const out = new EffectLog();
  const ask = (request: Partial<Request>): Reply[] => {
    const full: Request = { id: 1, session: 0, op: null, mode: 'write', ...request };
    replica.step({ kind: 'request', now: 0, from: 9, request: full }, out);
    return out.take('reply').map((args) => args[1] as Reply);
  };
  const open = (nonce = 7): number => ask({ id: nonce, op: openSession })[0]?.value as number;
  return { order, replica, out, ask, open };
}

test('a command repeated within its session is applied once and answered alike (thesis 6.3)', () => {
  const { ask, open } = setUp();
  const session = open();
  const first = ask({ session, id: 1, op: { f: 'add', key: 'x', value: 5 } });
  expect(first[0]).toMatchObject({ outcome: 'ok', value: 5 });
  expect(ask({ session, id: 1, op: { f: 'add', key: 'x', value: 5 } })).toEqual(first);
  expect(ask({ session, id: 2, op: { f: 'read', key: 'x' }, mode: 'linearizable' })[0]?.value).toBe(5);
});

test('a duplicate that reaches the log is not applied a second time, also after a restore', () => {
  const { replica, out, ask, open } = setUp(3);
  const session = open();
  ask({ session, id: 1, op: { f: 'add', key: 'x', value: 5 } });
  ask({ session, id: 2, op: { f: 'add', key: 'x', value: 1 } });
  const { compacted } = replica.ordering as SoloOrder;
  expect(compacted?.index).toBe(3);
  const restore = { kind: 'restore', index: 3, snapshot: compacted?.snapshot as Value } as const;
  const again = { kind: 'apply', first: 4, commands: [{ session, id: 2, op: { f: 'add', key: 'x', value: 1 } }] } as const;
  class Feeding extends SoloOrder {
    override step(_input: never, effects: EffectLog): void {
      effects.indicate(restore);
      effects.indicate(again);
    }
  }
  const fed = new Replica(new Feeding() as unknown as SoloOrder, new KeyValue());
  fed.step({ kind: 'timer', now: 0, timer: 0 }, out);
  expect(fed.machine.query({ f: 'read', key: 'x' })).toBe(6);
  expect(fed.applied).toBe(4);
});

test('a write within a session that was dropped is answered info, and not applied', () => {
  const { ask, open, replica } = setUp(0, 2);
  const lost = open(1);
  open(2);
  open(3);
  const [reply] = ask({ session: lost, id: 1, op: { f: 'write', key: 'x', value: 1 } });
  expect(reply).toMatchObject({ outcome: 'info', code: 'LC_SESSION_UNKNOWN' });
  expect(replica.machine.query({ f: 'read', key: 'x' })).toBeNull();
});

test('a refusal of the ordering protocol reaches the client that asked, for writes and reads', () => {
  const { order, ask, open } = setUp();
  const session = open();
  order.refusal = 'LC_NOT_LEADER';
  expect(ask({ session, id: 1, op: { f: 'write', key: 'x', value: 1 } })[0]).toMatchObject({ outcome: 'fail', code: 'LC_NOT_LEADER' });
  expect(ask({ session, id: 2, op: { f: 'read', key: 'x' }, mode: 'linearizable' })[0]).toMatchObject({ code: 'LC_NOT_LEADER' });
});

test('a stale read with a minimum revision waits for it; too many waiting reads are refused', () => {
  const { ask, open } = setUp();
  const session = open();
  const read = { session, op: { f: 'read', key: 'x' }, mode: 'stale', minRevision: 2 } as const;
  for (let id = 10; id < 20; id++) expect(ask({ ...read, id })).toEqual([]);
  expect(ask({ ...read, id: 20 })[0]).toMatchObject({ outcome: 'fail', code: 'LC_OVERLOADED' });
  const replies = ask({ session, id: 30, op: { f: 'write', key: 'x', value: 'v' } });
  expect(replies.filter((reply) => reply.mode === 'stale').map((reply) => reply.value)).toEqual(Array(10).fill('v'));
});

const operations = fc.oneof(
  fc.record({ f: fc.constant('write'), key: fc.nat(2), value: fc.nat(5) }),
  fc.record({ f: fc.constant('cas'), key: fc.nat(2), expected: fc.nat(5), value: fc.nat(5) }),
  fc.record({ f: fc.constant('add'), key: fc.nat(2), value: fc.nat(5) }),
  fc.record({ f: fc.constant('append'), key: fc.constantFrom('a', 'b'), value: fc.nat(5) }),
  fc.record({ f: fc.constant('delete'), key: fc.nat(2) }),
);

test('a clone goes its own way, a restored snapshot goes the same way, byte for byte', () => {
  fc.assert(
    fc.property(fc.array(operations, { maxLength: 12 }), fc.array(operations, { minLength: 1, maxLength: 12 }), (before, after) => {
      const bytes = (machine: KeyValue): string => {
        const w = new Writer();
        machine.encode(w);
        return Buffer.from(w.take()).toString('hex');
      };
      const machine = new KeyValue();
      for (const op of before) machine.apply(op);
      const copy = machine.clone();
      const frozen = bytes(machine);
      const restored = new KeyValue();
      restored.restore(machine.snapshot());
      for (const op of after) expect(restored.apply(op)).toEqual(copy.apply(op));
      return bytes(machine) === frozen && bytes(restored) === bytes(copy);
    }),
    { seed: 1 },
  );
});

test('a machine gets copies of operations and snapshots, with fields in the order that every replica decodes', () => {
  const [op, machine] = [{ b: 1, a: 2 }, ['old']];
  const seen: string[] = [];
  const changing = new KeyValue();
  changing.apply = (given) => seen.push(...Object.keys(Object.assign(given as object, { c: 3 })));
  changing.restore = (given) => void (given as Value[]).push('new');
  const replica = new Replica(new SoloOrder(), changing);
  replica.ordering.step = (_input, effects) => {
    effects.indicate({ kind: 'restore', index: 1, snapshot: { machine, sessions: [] } });
    effects.indicate({ kind: 'apply', first: 2, commands: [{ session: 0, id: 1, op }] });
  };
  replica.step({ kind: 'timer', now: 0, timer: 0 }, new EffectLog());
  expect([op, machine, seen]).toEqual([{ b: 1, a: 2 }, ['old'], ['a', 'b', 'c']]);
});

test('a compact of a client uses the snapshot of the replica', () => {
  const { ask, order, replica } = setUp();
  ask({ op: { f: 'write', key: 'x', value: 1 } });
  expect(ask({ mode: 'admin', op: { type: 'compact', index: 2 } })[0]).toMatchObject({ outcome: 'fail', code: 'LC_USAGE' });
  ask({ mode: 'admin', op: { type: 'compact', index: 1, snapshot: 'nonsense' } });
  expect(order.compacted).toEqual({ index: 1, snapshot: replica.takeSnapshot() });
});

test.each(['id', 'session', 'mode', 'minRevision'])('a malformed %s is refused', (field) => {
  for (const value of [Number.NaN, -1, 1.5, 'x', { toString: 1 }])
    expect(setUp().ask({ [field]: value })[0]).toMatchObject({ code: 'LC_VALUE', value: expect.stringContaining(field) });
});

test('reads that wait for a revision that never comes make room for others', () => {
  const { ask } = setUp();
  const op = { f: 'read', key: 'x' };
  for (let id = 1; id <= 10; id++) ask({ id, op, mode: 'stale', minRevision: 1e9 + id });
  expect(ask({ id: 11, op, mode: 'linearizable' })).toMatchObject([
    { id: 10, code: 'LC_OVERLOADED' },
    { id: 11, outcome: 'ok' },
  ]);
});

test('the snapshots of a growing state have a total size in proportion to the operations', () => {
  const { ask, order } = setUp(10);
  const indexes = new Set<number>();
  for (let key = 1; key <= 2000; key++) {
    ask({ op: { f: 'write', key, value: 'x'.repeat(1000) } });
    indexes.add(order.compacted?.index ?? 0);
  }
  expect([...indexes].reduce((sum, keys) => sum + keys)).toBeLessThan(4 * 2000);
  expect(order.compacted?.index).toBeGreaterThan(1000);
});
