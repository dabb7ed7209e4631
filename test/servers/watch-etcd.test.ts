/** `lightcone watch` on a real etcd cluster. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { run } from '../../src/cli/index.ts';
import { recordingIo } from '../../src/cli/testing.ts';
import { loopbackPorts } from '../../src/clusters/nemesis/index.ts';
import { etcdBinary, type OwnEtcd, ownEtcd } from '../support/own-etcd.ts';

describe.skipIf(etcdBinary === null)('watching etcd (needs its server: npx lightcone doctor)', () => {
  const folder = mkdtempSync(join(tmpdir(), 'lightcone-watch-etcd-'));
  const ports = loopbackPorts();
  let etcd: OwnEtcd;
  beforeAll(async () => {
    etcd = await ownEtcd(folder);
  });
  afterAll(async () => {
    await ports.close();
    await etcd.end();
    rmSync(folder, { recursive: true, force: true });
  });

  async function watched(...addresses: readonly string[]): Promise<readonly [code: number, sentence: string]> {
    const io = recordingIo();
    const code = await run(['watch', '--once', ...addresses], io);
    return [code, io.outText().trim().split('\n').at(-1) ?? ''];
  }

  it('one leader, whom all follow; with two members paused there is no majority, and nobody leads', async () => {
    const all = etcd.addresses.split(',');
    const agreed = [0, expect.stringMatching(/^One truth: \S+ \(term \d+\) is the leader; 2 followers agree\.$/)];
    await expect.poll(() => watched(...all)).toEqual(agreed);
    const [, first, second] = etcd.processes;
    for (const process of [first, second]) process?.kill('SIGSTOP');
    const lost = [3, 'No majority: 1 of 3 servers answer, and a write needs 2.'];
    await expect.poll(() => watched(...all)).toEqual(lost);
    await expect.poll(() => watched(all[0] as string)).toEqual([3, 'Nobody leads: every server is a follower.']);
    for (const process of [first, second]) process?.kill('SIGCONT');
    await expect.poll(() => watched(...all)).toEqual(agreed);
  });

  it('addresses of two systems are refused', async () => {
    const io = recordingIo();
    const [one, other] = [await ports.take(), await ports.take()];
    expect(await run(['watch', '--once', `http://127.0.0.1:${one}`, `postgres://127.0.0.1:${other}`], io)).toBe(2);
    expect(io.errText()).toBe('LC_USAGE: address 2 is not one of etcd: write http://HOST:PORT\n');
  });
});
