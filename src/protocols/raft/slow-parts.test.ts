/** Three replicas in virtual time, with one part that is slow or lost. */
import { expect, test } from 'vitest';
import { NodeHost, type OrderingIndication, type Reply, type RequestMode, type Value } from '../../base/core/index.ts';
import { defaultReplicaConfig, KeyValue, Replica } from '../../base/ordering/index.ts';
import { defaultRaftConfig, messageTypes, Raft, type RaftMessage, type RaftRecord } from './index.ts';

type Host = NodeHost<RaftMessage, RaftRecord, OrderingIndication, Replica<RaftMessage, RaftRecord>>;

class Group {
  readonly hosts = new Map<number, Host>();
  readonly replies = new Map<number, Reply>();
  diskMs: (id: number) => number = () => 1;
  linkMs: (to: number, message: RaftMessage) => number = () => 1;
  #nowMs = 0;
  #requests = 0;
  readonly #due = new Map<number, (() => void)[]>();

  constructor(snapshotEvery = 0) {
    for (const id of [1, 2, 3]) {
      const alarms: unknown[] = [];
      const host: Host = new NodeHost(id, {
        create: () => new Replica(new Raft(id, [1, 2, 3], defaultRaftConfig), new KeyValue(), { ...defaultReplicaConfig, snapshotEvery }),
        clock: {
          now: () => this.#nowMs * 1000,
          alarm: (timer, atUs, ring) => {
            alarms[timer] = atUs;
            this.#after(atUs / 1000 - this.#nowMs, () => alarms[timer] === atUs && ring(timer));
          },
        },
        journal: { records: () => [], write: (_record, _checkpoint, done) => this.#after(this.diskMs(id), done) },
        send: (to, message) => this.#after(this.linkMs(to, message), () => this.hosts.get(to)?.message(id, message)),
        reply: (_, reply) => this.replies.set(reply.id, reply),
      });
      this.hosts.set(id, host);
      host.start();
    }
    this.ask(1, 'admin', { type: 'campaign' });
    this.run(100);
  }

  raft(id: number): Raft {
    return this.hosts.get(id)?.node?.ordering as Raft;
  }

  ask(at: number, mode: RequestMode, op: Value, minRevision = 0): number {
    this.hosts.get(at)?.request(0, { id: ++this.#requests, session: 0, mode, op, minRevision });
    return this.#requests;
  }

  run(ms: number): void {
    for (const endMs = this.#nowMs + ms; this.#nowMs < endMs; this.#due.delete(this.#nowMs))
      for (const event of this.#due.get(++this.#nowMs) ?? []) event();
  }

  /** Fifty writes a second on node 1. */
  writeFor(ms: number): void {
    for (let passed = 0; passed < ms; passed += 20) {
      this.ask(1, 'write', write(passed));
      this.run(20);
    }
  }

  #after(ms: number, event: () => void): void {
    const atMs = this.#nowMs + Math.max(1, Math.ceil(ms));
    if (Number.isFinite(atMs)) this.#due.set(atMs, [...(this.#due.get(atMs) ?? []), () => event()]);
  }
}

const NEVER = Number.POSITIVE_INFINITY;
const write = (value: Value, key = 'k'): Value => ({ f: 'write', key, value });

test('a leader whose disk hangs steps down, and the others acknowledge writes', () => {
  const group = new Group();
  group.diskMs = (id) => (id === 1 ? NEVER : 1);
  group.writeFor(2000);
  const { leader } = group.raft(2);
  expect([2, 3]).toContain(leader);
  const id = group.ask(leader, 'write', write(1));
  group.run(20);
  expect(group.replies.get(id)?.outcome).toBe('ok');
});

test.each([
  ['all disks take three election time-outs', () => 900],
  ['only its own disk is slow, but within an election time-out', (id: number) => (id === 1 ? 250 : 1)],
])('a leader stays if %s', (_, diskMs) => {
  const group = new Group();
  group.diskMs = diskMs;
  group.writeFor(5000);
  expect(group.raft(1)).toMatchObject({ role: 'leader', term: 1 });
});

test.each([
  ['a large snapshot is sent once', 400_000, 1],
  ['a small snapshot is repeated ever more rarely', 10, 4],
])('if snapshots take 5 seconds under load, %s, and the follower catches up', (_, bytes, sends) => {
  const group = new Group(20);
  group.linkMs = (to) => (to === 3 ? NEVER : 1);
  group.ask(1, 'write', write(new Uint8Array(bytes), 'large'));
  group.writeFor(1000);
  let sent = 0;
  group.linkMs = (_to, { type }) => (type === messageTypes.snap && ++sent > 0 ? 5000 : 1);
  // A large state is compacted only when the log has half its size.
  for (let second = 0; second < 7; second++) {
    group.ask(1, 'write', write(new Uint8Array(bytes), 'large'));
    group.writeFor(1000);
  }
  expect(sent).toBe(sends);
  expect(group.raft(3).applied).toBe(group.raft(1).applied);
  expect(group.raft(1).log.base).toBeGreaterThan(350);
});

test('a leader does not keep an unlimited log for a follower whose snapshot never arrives', () => {
  const group = new Group(20);
  group.linkMs = (to) => (to === 3 ? NEVER : 1);
  group.writeFor(1000);
  group.linkMs = (_to, { type }) => (type === messageTypes.snap ? NEVER : 1);
  group.writeFor(1000);
  const { log } = group.raft(1);
  const held = log.base;
  expect(held).toBeLessThan(log.snapshot?.index ?? 0);
  for (let i = 0; i < 100; i++) group.ask(1, 'write', write(new Uint8Array(50_000)));
  group.writeFor(1000);
  expect(log.base).toBeGreaterThan(held + 100);
});

test('requests whose answers are lost expire after 30 seconds, and not before', () => {
  const group = new Group();
  group.linkMs = () => NEVER;
  const read = { f: 'read', key: 'k' };
  const ids = [group.ask(2, 'linearizable', read), group.ask(2, 'stale', read, 1000), group.ask(1, 'write', write(1))];
  group.run(29_000);
  expect(ids.filter((id) => group.replies.has(id))).toEqual([]);
  group.run(6000);
  expect(ids.map((id) => group.replies.get(id))).toMatchObject([
    { outcome: 'fail', code: 'LC_TIMEOUT' },
    { outcome: 'fail', code: 'LC_TIMEOUT' },
    { outcome: 'info', code: 'LC_TIMEOUT' },
  ]);
});
