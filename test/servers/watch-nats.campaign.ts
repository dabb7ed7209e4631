/** The canary of `lightcone watch` in real JetStream, with a password and encryption. */
import { rmSync } from 'node:fs';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { binary, lacks, OwnServers, tls } from '../support/own-servers.ts';

const PATIENCE = { timeout: 60_000, interval: 200 };

let own: OwnServers;
beforeEach(() => {
  own = new OwnServers();
});
afterEach(() => own.end());

const start = (node: string) => own.start(node, binary('nats', 'nats-server'), `-c ${node}.conf`);
const troubles = (): readonly string[] => own.seen().flatMap((seen) => seen.troubles.map(({ kind }) => kind));

/** Returns the cluster for a configuration. */
async function started(nodes: readonly string[], monitoring: 'http' | 'https'): Promise<object> {
  const free = async (): Promise<string> => `127.0.0.1:${await own.ports.take()}`;
  const places = await Promise.all(nodes.map(async (node) => ({ node, client: await free(), monitor: await free(), route: await free() })));
  const routes = JSON.stringify(places.map(({ route }) => `nats://${route}`));
  for (const { node, client, monitor, route } of places) {
    own.write(
      `${node}.conf`,
      ...[`server_name: ${node}`, `listen: "${client}"`, `${monitoring}: "${monitor}"`, `jetstream { store_dir: "${own.path(node)}" }`],
      'tls { cert_file: server.pem, key_file: server.key, ca_file: ca.pem, verify: true }',
      'authorization { user: watcher, password: hidden }',
      nodes.length === 1 ? '' : `cluster { name: c, listen: "${route}", routes: ${routes} }`,
    );
    await start(node);
  }
  const cluster = {
    canary: true,
    passwordFile: own.write('password', 'hidden'),
    tls: { ...tls, plainMonitoring: monitoring === 'http' },
    servers: places.map(({ monitor }) => `nats://${monitor}`),
    clientServers: places.map(({ client }) => `nats://watcher@${client}`),
  };
  await expect.poll(() => own.once(cluster), PATIENCE).toMatch(/^0 One truth(?!.*but)/);
  return cluster;
}

it.skipIf(lacks('nats'))('the canary is read through each of three servers', async () => {
  own.watch(await started(['n1', 'n2', 'n3'], 'https'));
  await expect.poll(() => own.showingCanary(), PATIENCE).toBe(3);
  expect(troubles()).not.toContain('lost-write');
});

it.skipIf(lacks('nats'))('a server that comes back without its data has lost an acknowledged write', async () => {
  own.watch(await started(['n1'], 'http'));
  await expect.poll(() => own.showingCanary(), PATIENCE).toBe(1);
  expect(troubles()).toEqual([]);
  await own.processes.kill('n1');
  rmSync(own.path('n1'), { recursive: true });
  await start('n1');
  await expect.poll(troubles, PATIENCE).toContain('lost-write');
});
