import { describe, expect, it } from 'vitest';
import type { Reply } from '../../base/core/index.ts';
import { TestCluster } from '../../base/core/testing.ts';
import { protocols } from './protocols.ts';

const servers = [1, 2, 3];
const stores = ['abd', 'quorum', 'causal', 'chain', 'gossip'];

describe.each(stores)('%s', (name) => {
  /** What all servers answer to a read, a write and another read. */
  function answers(key: string): readonly Reply[] {
    const subject = protocols.find((protocol) => protocol.name === name)?.subject();
    const replies: Reply[] = [];
    const cluster = new TestCluster(servers, (id) => subject?.create(id, servers, {}, 1).clone() as never, {
      linkUs: () => [1000],
      reply: (_from, _to, reply) => replies.push(reply),
    });
    for (const id of servers) cluster.start(id);
    for (const [id, f] of ['read', 'write', 'read'].entries()) {
      cluster.run(1_000_000);
      const mode = f === 'read' ? 'linearizable' : 'write';
      for (const server of servers) cluster.ask(server, { id, session: server, op: { f, key, value: 'milk' }, mode }, 9);
    }
    cluster.run(1_000_000);
    return replies.sort((a, b) => a.id - b.id || a.session - b.session);
  }

  it.each(['constructor', '__proto__'])('takes %s for a key like any other', (key) => {
    const found = (of: string) =>
      answers(of).map(({ outcome, value }) => [outcome, typeof value, `${JSON.stringify(value)}`.includes('milk')]);
    expect(found(key)).toEqual(found('cart'));
    expect(found(key)).toContainEqual(['ok', expect.any(String), true]);
  });
});
