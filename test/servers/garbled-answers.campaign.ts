import { connect, createServer, type Socket } from 'node:net';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { lightcone, ownFolder } from '../support/command-line.ts';
import { etcdBinary, ownEtcd } from '../support/own-etcd.ts';

const cwd = ownFolder('garbled');

describe.skipIf(etcdBinary === null)('a real system whose answers turn into garbage halfway', () => {
  it('is unknown, with what was seen until then', async () => {
    const cluster = await ownEtcd(join(cwd, 'data'));
    try {
      const port = await garbling(cluster.ports[0] as number, 50);
      const { code, out } = await lightcone(cwd, ['check', 'etcd', '--attach', `127.0.0.1:${port}`, '--time', '4s']);
      expect([code, out]).toEqual([3, expect.stringContaining('after the heal not all nodes served again')]);
      expect(out).toContain('Left behind: what the run wrote could not be removed from etcd');
    } finally {
      await cluster.end();
    }
  });

  /** In front of a server: passes on as many pieces of its answers, and then noise. */
  async function garbling(target: number, pieces: number): Promise<number> {
    let passed = 0;
    const sockets = new Set<Socket>();
    const server = createServer((socket) => {
      const other = connect(target, '127.0.0.1');
      socket.on('error', () => other.destroy());
      other.on('error', () => socket.destroy());
      socket.pipe(other);
      other.on('data', (piece) => socket.write(passed++ < pieces ? piece : piece.map((byte) => byte ^ 0x55)));
      sockets.add(socket);
    });
    onTestFinished(() => {
      server.close();
      for (const socket of sockets) socket.destroy();
    });
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    return (server.address() as { port: number }).port;
  }
});
