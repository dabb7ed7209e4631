import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { coverSocket } from './build-fence.ts';

it('a socket is covered after a restart of its server, and a mount that keeps failing is an error', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'socket-'));
  const path = join(folder, 'server');
  const server = createServer().listen(path);
  onTestFinished(() => {
    server.close();
    rmSync(folder, { recursive: true });
  });
  await once(server, 'listening');
  const fail = () => {
    throw new Error('mount point does not exist');
  };
  const mount = vi.fn().mockImplementationOnce(fail);
  coverSocket(path, mount);
  expect(mount).toHaveBeenCalledTimes(2);
  expect(() => coverSocket(path, fail)).toThrow('mount point');
});
