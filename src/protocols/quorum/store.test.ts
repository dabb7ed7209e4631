import { describe, expect, it, test } from 'vitest';
import type { NodeId, Reply, Value } from '../../base/core/index.ts';
import { TestCluster } from '../../base/core/testing.ts';
import { levelOf, Quorum, type QuorumMessage, type QuorumRecord, type QuorumValues } from './index.ts';

const servers = [1, 2, 3, 4, 5];
const SECOND = 1_000_000;

class Store {
  readonly down = new Set<NodeId>();
  readonly #replies: Reply[] = [];
  readonly cluster = new TestCluster<QuorumMessage, QuorumRecord, never, Quorum>(
    servers,
    (id) => new Quorum(id, servers, { copies: 3, patienceUs: 100_000 }),
    {
      linkUs: (from, to) => (this.down.has(from) || this.down.has(to) ? [] : [1000]),
      reply: (_from, _to, reply) => this.#replies.push(reply),
    },
  );
  #id = 0;

  constructor() {
    for (const id of servers) this.cluster.start(id);
  }

  /** The answer within a second, or null. */
  ask(server: NodeId, op: Value): Reply | null {
    const id = ++this.#id;
    this.cluster.ask(server, { id, session: 9, op, mode: 'write' }, 9);
    const answer = (): Reply | undefined => this.#replies.find((reply) => reply.id === id);
    this.cluster.run(SECOND, () => answer() !== undefined);
    return answer() ?? null;
  }

  read(server: NodeId, level = 'strong'): QuorumValues | undefined {
    return this.ask(server, { f: 'read', key: 'cart', level })?.value as unknown as QuorumValues;
  }

  /** The servers that have something of the key. */
  holders(): readonly NodeId[] {
    return servers.filter((id) => this.cluster.node(id)?.keys().includes('cart'));
  }

  homes(): readonly NodeId[] {
    return servers.filter((id) => this.cluster.node(id)?.isHome('cart'));
  }
}

describe('a store without a leader', () => {
  it('keeps writes at the same time side by side until a client that has seen them writes', () => {
    const store = new Store();
    store.ask(1, { f: 'write', key: 'cart', value: 'milk' });
    store.ask(2, { f: 'write', key: 'cart', value: 'bread' });
    const { values, context } = store.read(3) as QuorumValues;
    expect([...values].sort()).toEqual(['bread', 'milk']);
    store.ask(4, { f: 'write', key: 'cart', value: 'both', context } as unknown as Value);
    expect(store.read(5)?.values).toEqual(['both']);
  });

  it('takes a write while all servers of the key are away, and hands it over later', () => {
    const store = new Store();
    const homes = store.homes();
    const other = servers.find((id) => !homes.includes(id)) as NodeId;
    for (const home of homes) store.down.add(home);
    expect(store.ask(other, { f: 'write', key: 'cart', value: 'milk', level: 'strong' })).toBeNull();
    expect(store.ask(other, { f: 'write', key: 'cart', value: 'bread', level: 'balanced' })?.outcome).toBe('ok');
    store.down.clear();
    store.cluster.run(3 * SECOND);
    expect(store.holders()).toEqual(homes);
    expect([...(store.read(other)?.values ?? [])].sort()).toEqual(['bread', 'milk']);
  });

  it('forgets a deleted key once all servers know of it, and no older copy brings it back', () => {
    const store = new Store();
    store.ask(1, { f: 'write', key: 'cart', value: 'milk' });
    store.cluster.run(SECOND);
    const [away] = store.homes() as [NodeId];
    store.down.add(away);
    const client = servers.find((id) => id !== away) as NodeId;
    const { context } = store.read(client) as QuorumValues;
    store.ask(client, { f: 'delete', key: 'cart', context } as unknown as Value);
    store.cluster.run(3 * SECOND);
    expect(store.holders().length).toBeGreaterThan(0);
    store.down.clear();
    store.cluster.run(3 * SECOND);
    expect([store.holders(), store.read(client)?.values]).toEqual([[], []]);
  });

  it('keeps a key on as many servers as the most that a write has asked for', () => {
    const store = new Store();
    const holders = [1, 4, 2].map((copies) => {
      const { context } = store.read(1, 'write-optimised') as QuorumValues;
      expect(store.ask(5, { f: 'write', key: 'cart', value: copies, copies, context } as unknown as Value)?.outcome).toBe('ok');
      store.cluster.run(2 * SECOND);
      return store.holders().flatMap((id) => store.cluster.node(id)?.values('cart'));
    });
    expect(holders).toEqual([[1], [4, 4, 4, 4], [2, 2, 2, 2]]);
  });

  test.each<[string, Value]>([
    ['no operation', null],
    ['an unknown function', { f: 'append', key: 'cart', value: 1 }],
    ['no key', { f: 'read' }],
    ['an unknown level', { f: 'read', key: 'cart', level: 'stronger' }],
    ['more replicas than there are', { f: 'read', key: 'cart', level: { reads: 4, writes: 1 } }],
    ['more copies than there are servers', { f: 'write', key: 'cart', value: 1, copies: 6 }],
    ['a broken context', { f: 'write', key: 'cart', value: 1, context: [['1.1', -1]] }],
  ])('refuses %s', (_what, op) => {
    const store = new Store();
    expect(store.ask(1, op)).toMatchObject({ outcome: 'fail', code: 'LC_USAGE' });
    expect(store.holders()).toEqual([]);
  });

  it('says which levels there are', () => {
    expect(() => levelOf('stronger', 3)).toThrow(/no level "stronger": use strong, .*numbers from 1 to 3/);
  });
});
