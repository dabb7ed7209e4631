import { afterEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { Broken } from '../completion.ts';
import { doctor } from '../index.ts';
import { eventually, startForTest } from '../testing.ts';
import { etcd } from './etcd.ts';
import { Gateway } from './gateway.ts';

afterEach(() => vi.restoreAllMocks());

describe.skipIf((doctor([etcd])[0]?.missing.length ?? 0) > 0)('a member that lost its disk (needs etcd)', () => {
  it('rejoins although the answers to its removal and its addition were lost', async () => {
    const { system, processes, end } = await startForTest(etcd);
    onTestFinished(end);
    const call = Gateway.prototype.call;
    const toLose = new Set(['cluster/member/remove', 'cluster/member/add']);
    vi.spyOn(Gateway.prototype, 'call').mockImplementation(async function (this: Gateway, path, body) {
      const answer = await call.call(this, path, body);
      if (toLose.delete(path)) throw new Broken('TIMEOUT', true);
      return answer;
    });
    const connect = (node: string) => system.client({ node, name: 'client-1', workload: 'register', timeoutMs: 3000 });
    const [writer, reader] = [await connect('n1'), await connect('n3')];
    await eventually(writer, { f: 'write', key: 'k', value: 7 });
    await processes.stop('n3', 0);
    await system.wipe?.('n3');
    await system.startNode('n3');
    expect([...toLose]).toEqual([]);
    expect(await eventually(reader, { f: 'read', key: 'k' })).toMatchObject({ outcome: 'ok', value: 7 });
    await Promise.all([writer.close(), reader.close()]);
  });
});
