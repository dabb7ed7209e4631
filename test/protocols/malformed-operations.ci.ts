/** A malformed operation or a failing state machine fails one client. All replicas stay up and stay equal. */
import { deepStrictEqual } from 'node:assert';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import {
  type Node,
  NodeHost,
  Reader,
  type Reply,
  type Request,
  type Schema,
  type StateMachine,
  type Value,
  Writer,
} from '../../src/base/core/index.ts';
import { KeyValue, openSession, Replica } from '../../src/base/ordering/index.ts';
import { protocolNamed } from '../../src/cli/index.ts';
import { defaultPbftConfig, Pbft, Service } from '../../src/protocols/pbft/index.ts';
import { drawPlan } from '../../src/simulator/index.ts';
import { byLevel } from '../support/level.ts';
import { anyValue, expectedOf } from '../support/odd-values.ts';

type AnyNode = Node<unknown, unknown, unknown>;
const CLIENT = 100;
const samples = fc.sample(anyValue, { seed: 20_261_225, numRuns: byLevel({ test: 30, all: 120 }) }) as readonly Value[];

function through<T>(codec: Schema<T>, value: T): T {
  const w = new Writer();
  codec.write(w, value);
  return codec.read(new Reader(w.take()));
}

/** Servers and a client of a protocol in virtual time. Messages and records pass through their schemas. */
class Cluster {
  readonly hosts = new Map<number, NodeHost<unknown, unknown, unknown>>();
  readonly servers: readonly number[];
  readonly replies: Reply[] = [];
  #nowUs = 0;
  #events: { readonly atUs: number; readonly run: () => void }[] = [];
  #ids = 0;

  constructor(name: string, wrap: (node: AnyNode, id: number) => AnyNode = (node) => node) {
    const subject = protocolNamed(name).subject();
    const { settings, nodes } = drawPlan(subject, 1, { nodes: name === 'paxos' ? 3 : 4 });
    this.servers = Array.from({ length: nodes }, (_, i) => i + 1);
    for (const id of [...this.servers, CLIENT]) {
      let records: unknown[] = [];
      const alarms: object[] = [];
      const soon = (run: () => void): void => this.#at(this.#nowUs + 100, run);
      const host = new NodeHost<unknown, unknown, unknown>(id, {
        create: () =>
          (id === CLIENT
            ? subject.client(id, this.servers, settings, 1)
            : wrap(subject.create(id, this.servers, settings, subject.version), id)) as AnyNode,
        clock: {
          now: () => this.#nowUs,
          alarm: (timer, atUs, ring) => {
            const alarm = {};
            alarms[timer] = alarm;
            if (Number.isFinite(atUs)) this.#at(atUs, () => alarms[timer] === alarm && ring(timer));
          },
        },
        journal: {
          records: () => records,
          write: (record, checkpoint, done) => {
            records = [...(checkpoint ? [] : records), through(subject.record, record)];
            soon(done);
          },
        },
        keys: { sign: (_content, _proof, done) => done('valid'), verify: (_signer, _content, _signature, _proof, done) => done(true) },
        load: (query, done) => done(subject.load?.(records, query) ?? null),
        send: (to, message) => soon(() => this.hosts.get(to)?.message(id, through(subject.message, message))),
        request: (to, request) => soon(() => this.hosts.get(to)?.request(id, request)),
        reply: (to, reply) => (to === 0 ? void this.replies.push(reply) : soon(() => this.hosts.get(to)?.reply(id, reply))),
      });
      this.hosts.set(id, host);
      host.start();
    }
    this.run(3_000_000);
  }

  #at(atUs: number, run: () => void): void {
    this.#events.splice(this.#events.findLastIndex((event) => event.atUs <= atUs) + 1, 0, { atUs, run });
  }

  run(us: number, until = (): boolean => false): void {
    const endUs = this.#nowUs + us;
    for (let next = this.#events[0]; next !== undefined && next.atUs <= endUs && !until(); next = this.#events[0]) {
      this.#events.shift();
      this.#nowUs = Math.max(this.#nowUs, next.atUs);
      next.run();
    }
  }

  /** Asks through the protocol's client. */
  ask(op: unknown, mode: Request['mode'] = 'write'): Reply | undefined {
    this.replies.length = 0;
    this.hosts.get(CLIENT)?.request(0, { id: ++this.#ids, session: 0, op: op as Value, mode });
    this.run(60_000_000, () => this.replies.length > 0);
    return this.replies[0];
  }

  restart(): void {
    this.run(1_000_000);
    for (const id of this.servers) this.hosts.get(id)?.start();
    this.run(5_000_000);
  }

  states(): readonly Value[] {
    this.run(2_000_000);
    const machineOf = (node: unknown): StateMachine => (node instanceof Pbft ? node.service : (node as Replica<unknown, unknown>)).machine;
    return this.servers.map((id) => machineOf(this.hosts.get(id)?.node).snapshot());
  }
}

/** A store with bugs that its operations trigger. */
class Buggy extends KeyValue {
  override apply(op: Value): Value {
    if (op instanceof Uint8Array) return op.toString();
    if (op === 'throw') throw new TypeError('no such account');
    return op === 'date' ? ({ at: new Date(0) } as never) : super.apply(op);
  }
  override query(op: Value): Value {
    return op === 'throw' ? this.apply(op) : super.query(op);
  }
  override snapshot(): Value {
    return this.get('broken') === true ? (new Map() as never) : super.snapshot();
  }
}

const withBuggyMachine = (node: AnyNode, id: number): AnyNode =>
  (node instanceof Pbft
    ? new Pbft(id, node.peers, node.config, new Buggy())
    : new Replica(
        (node as Replica<unknown, unknown>).ordering,
        new Buggy(),
        (node as Replica<unknown, unknown>).config,
      )) as unknown as AnyNode;

describe.each(['raft', 'paxos', 'pbft', 'tendermint'])('%s', (name) => {
  it('stores a value equal on all replicas, or refuses it with its path', () => {
    const cluster = new Cluster(name);
    const expected: unknown[] = [];
    for (const [key, value] of samples.entries()) {
      const reply = cluster.ask({ f: 'write', key, value });
      if (reply?.outcome === 'ok') expected.push([key, expectedOf(value ?? null)]);
      else expect(reply).toMatchObject({ outcome: 'fail', code: 'LC_VALUE', value: expect.stringMatching(/^op\.value/) });
    }
    cluster.restart();
    expect(cluster.ask({ f: 'read', key: 'none' })?.outcome).toBe('ok');
    for (const state of cluster.states()) deepStrictEqual(state, expected);
  });

  it('is not changed by a caller that changes its operation or its result', () => {
    const cluster = new Cluster(name);
    const value = [1];
    cluster.ask({ f: 'write', key: 'k', value });
    value.push(2);
    for (const mode of ['write', 'linearizable'] as const)
      ((cluster.ask({ f: 'read', key: 'k' }, mode) as Reply).value as number[]).push(3);
    for (const state of cluster.states()) expect(state).toEqual([['k', [1]]]);
  });

  it('returns a stored value that looks like the mark of a failure', () => {
    const cluster = new Cluster(name);
    for (const value of [{ lightconeError: 'LC_STATE_MACHINE' }, { lightconeError: 'none', result: 1 }]) {
      cluster.ask({ f: 'write', key: 'k', value });
      expect(cluster.ask({ f: 'read', key: 'k' })).toMatchObject({ outcome: 'ok', value });
    }
  });

  it('goes on after a state machine threw, or gave a result or a snapshot without an encoding', () => {
    const cluster = new Cluster(name, withBuggyMachine);
    const failure = { outcome: 'info', code: 'LC_STATE_MACHINE' };
    expect(cluster.ask('throw')).toMatchObject(failure);
    expect(cluster.ask('date')).toMatchObject(name === 'pbft' ? failure : { outcome: 'ok', value: { at: new Date(0) } });
    expect(cluster.ask('throw', 'linearizable')?.code).toBe('LC_STATE_MACHINE');
    cluster.ask({ f: 'write', key: 'broken', value: true });
    for (let sum = 1; sum <= 80; sum++) expect(cluster.ask({ f: 'add', key: 'n', value: 1 })?.value).toBe(sum);
    cluster.restart();
    expect(cluster.ask({ f: 'delete', key: 'broken' })?.outcome).toBe('ok');
    for (const state of cluster.states()) expect(state).toEqual([['n', 80]]);
  });
});

const shapes = (value: unknown): readonly unknown[] => [
  value,
  { f: 'write', key: value, value },
  { f: 'write', key: 'k', value, level: value, context: value, token: value },
  { f: 'call', workload: 'rw-register', asked: { f: 'txn', value: [value] } },
  { f: 'transaction', parts: [{ site: 1, writes: [{ key: 'k', value }] }] },
];

const servers = [
  'raft',
  'paxos',
  'pbft',
  'tendermint',
  'chain',
  'abd',
  'quorum',
  '2pc',
  '3pc',
  'paxos-commit',
  'nakamoto',
  'swim',
  'gossip',
  'generals',
  'signed-generals',
  'bracha',
  'highest-card',
  'card-election',
  'vote',
  'causal-broadcast',
  'causal',
];

it.each(servers)('no server of %s stops because of a malformed request', (name) => {
  const cluster = new Cluster(name);
  let id = 0;
  const odd = [undefined, null, [], { toString: 1 }, openSession, ...samples.slice(0, byLevel({ test: 4, all: 12 }))].flatMap(shapes);
  for (const op of odd) {
    for (const mode of ['write', 'linearizable', 'admin'] as const)
      for (const server of cluster.servers) cluster.hosts.get(server)?.request(CLIENT + 1, { id: ++id, session: 0, op: op as Value, mode });
    cluster.run(1000);
  }
  cluster.restart();
  expect(cluster.servers.filter((server) => cluster.hosts.get(server)?.node === null)).toEqual([]);
});

it.each(['raft', 'paxos', 'pbft', 'tendermint', 'chain', '2pc'])('%s refuses a request whose id has no encoding', (name) => {
  const cluster = new Cluster(name);
  for (const id of [1.5, -1, Number.NaN, 2 ** 53]) cluster.hosts.get(2)?.request(0, { id, session: 0, op: openSession, mode: 'write' });
  expect(cluster.replies.map(({ outcome, code }) => `${outcome} ${code}`)).toEqual(Array(4).fill('fail LC_VALUE'));
});

it.each(['raft', 'paxos'])('%s answers a read without an operation or session, and with a text as its id', (name) => {
  const cluster = new Cluster(name);
  for (const mode of ['stale', 'linearizable']) {
    cluster.replies.length = 0;
    for (const server of cluster.servers) cluster.hosts.get(server)?.request(0, { id: `${mode} ${server}`, mode } as never);
    cluster.run(1_000_000);
    expect(cluster.replies.map(({ id }) => id).sort()).toEqual(cluster.servers.map((server) => `${mode} ${server}`));
    expect(cluster.replies.map(({ outcome }) => outcome)).toContain('ok');
  }
});

it('a machine gets a Buffer as a Buffer', () => {
  const service = new Service(new Buggy(), 1);
  expect(service.execute({ client: 9, timestamp: 1, op: Buffer.from('hi'), bundle: false, proof: null })).toBe('hi');
});

it('a checkpoint of PBFT restores a state that has no snapshot', () => {
  const service = new Service(new Buggy(), defaultPbftConfig.maxClients);
  const execute = (timestamp: number, op: Value): Value => service.execute({ client: 9, timestamp, op, bundle: false, proof: null });
  execute(1, { f: 'add', key: 'n', value: 1 });
  service.checkpoint();
  execute(2, { f: 'write', key: 'broken', value: true });
  execute(3, { f: 'add', key: 'n', value: 1 });
  const restored = new Service(new Buggy(), defaultPbftConfig.maxClients);
  restored.restore(service.checkpoint());
  expect([restored.position, restored.machine.query({ f: 'read', key: 'n' })]).toEqual([3, 2]);
  expect(restored.checkpoint()).toEqual(service.checkpoint());
});

it('a malformed call of a procedure changes nothing', () => {
  const transaction = (...value: Value[]) => ({ f: 'call', workload: 'rw-register', asked: { f: 'txn', value } });
  const store = new KeyValue();
  const call = (workload: string, f: string, value: Value = null) => ({ f: 'call', workload, asked: { f, key: 'a', value } });
  store.apply(call('bank', 'open', 100));
  store.apply({ f: 'write', key: 'next', value: 1_000_000 });
  const before = store.snapshot();
  const malformed = [
    ...[null, ['x', 'x', 1], ['w', 'x'], ['append', 'next', 1]].map((step) => transaction(['w', 'x', 1], step)),
    ...[{}, { amount: -1 }, { amount: '1' }, { amount: 1, to: null }].map((more) =>
      call('bank', 'transfer', { from: 'a', to: 'b', ...more } as Value),
    ),
    call('bank', 'open', 'much'),
    call('counter', 'increment', 'one'),
    call('kv', 'constructor'),
    call('set', 'read'),
  ];
  for (const op of malformed) expect(store.apply(op), JSON.stringify(op)).toEqual(store.apply(null));
  expect(store.snapshot()).toEqual(before);
});

it('the PBFT service gives its machine a copy of the operation', () => {
  const machine = new KeyValue();
  machine.apply = (op) => (op as Value[]).push('more');
  const op = ['one'];
  new Service(machine, 1).execute({ client: 9, timestamp: 1, op, bundle: false, proof: null });
  expect(op).toEqual(['one']);
});

it.each(['raft', 'paxos'])('%s answers a null operation, and keeps its state after a compact without a snapshot', (name) => {
  const cluster = new Cluster(name);
  const revision = cluster.ask({ f: 'write', key: 'a', value: 1 })?.revision ?? 0;
  cluster.run(1_000_000);
  cluster.replies.length = 0;
  for (const id of cluster.servers) cluster.hosts.get(id)?.request(0, { id, session: 0, op: null, mode: 'write' });
  cluster.run(1_000_000);
  expect(cluster.replies).toHaveLength(cluster.servers.length);
  const op = { type: 'compact', index: revision };
  for (const id of cluster.servers) cluster.hosts.get(id)?.request(0, { id: 9, session: 0, op, mode: 'admin' });
  cluster.restart();
  for (const state of cluster.states()) expect(state).toEqual([['a', 1]]);
});
