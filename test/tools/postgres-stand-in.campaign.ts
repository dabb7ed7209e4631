import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { PASSWORD, postgresStandIn } from '../../bench/postgres-stand-in.ts';
import { lightcone, ownFolder } from '../support/command-line.ts';

const folder = ownFolder('stand-in');

async function listening(id: number, primaryPort: number | null): Promise<number> {
  const server = postgresStandIn(id, primaryPort, 1);
  onTestFinished(() => void server.close());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return (server.address() as AddressInfo).port;
}

it('the watcher logs in to the PostgreSQL stand-ins of its benchmark, and sees one truth', async () => {
  const primary = await listening(0, null);
  const urls = [primary, await listening(1, primary)].map((port) => `postgres://watcher@127.0.0.1:${port}`);
  const ended = await lightcone(folder, ['watch', '--once', '--timeout', '60s', ...urls], { PGPASSWORD: PASSWORD });
  expect(ended).toMatchObject({ code: 0, out: expect.stringContaining('One truth') });
});
