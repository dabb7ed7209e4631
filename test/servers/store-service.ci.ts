/** `lightcone up` under a service manager: probes without a certificate, a log that nobody reads, and npm's shell. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { loopbackPorts } from '../../src/clusters/nemesis/index.ts';
import { root } from '../../tools/modules.ts';
import { begin, lightcone, ownFolder, processesOf } from '../support/command-line.ts';
import { makeCertificates } from '../support/own-certificates.ts';

const PATIENT = { timeout: 90_000, interval: 50 };
const SLOW = { timeout: 240_000 };
const folder = ownFolder('store-service');

it('with TLS, the plain port serves probes and metrics but no keys, and the store outlives the reader of its log', SLOW, async () => {
  makeCertificates(folder);
  const ports = loopbackPorts();
  const port = await ports.take();
  const command = begin(
    folder,
    `up --dir tls --nodes 1 --port 0 --cert server.pem --key server.key --ca ca.pem --metrics-listen ${port}`.split(' '),
  );
  onTestFinished(async () => void (await Promise.all([command.child.kill(), command.ended, ports.close()])));
  const page = (path: string, method = 'GET') => fetch(`http://127.0.0.1:${port}${path}`, { method });
  const status = async (path: string, method?: string) => (await page(path, method)).status;
  await expect.poll(command.said, PATIENT).toMatch(/pid \d+/);
  await expect.poll(() => status('/readyz'), PATIENT).toBe(200);
  expect([await status('/livez'), await status('/v3/kv/range', 'POST'), await status('/v3/kv/range')]).toEqual([200, 405, 404]);
  expect(command.said()).toMatch(/n1 has a certificate that expires on .*: renew it/);
  const metrics = await (await page('/metrics')).text();
  const expirySeconds = Number(/^lightcone_store_certificate_expiry_timestamp_seconds\{certificate="member"\} (.*)/m.exec(metrics)?.[1]);
  expect(Math.round((expirySeconds - Date.now() / 1000) / 86_400)).toBe(2);

  const pid = Number(/pid (\d+)/.exec(command.said())?.[1]);
  for (const stream of [command.child.stdout, command.child.stderr]) stream?.destroy();
  process.kill(pid, 'SIGKILL');
  await expect.poll(() => status('/livez').catch(() => 'down'), PATIENT).toBe('down');
  await expect.poll(() => status('/readyz'), PATIENT).toBe(200);
  command.child.kill();
  expect((await command.ended).code).toBe(0);
});

it('an invalid address for metrics is refused before anything is created', async () => {
  const { code, err } = await lightcone(folder, 'up --dir none --metrics-listen http://127.0.0.1:1'.split(' '));
  expect([code, err]).toEqual([2, expect.stringContaining('give a port or HOST:PORT')]);
});

it.each(['SIGTERM', 'SIGKILL'] as const)('%s to npx stops the store', SLOW, async (signal) => {
  const project = join(folder, signal);
  mkdirSync(join(project, 'node_modules/.bin'), { recursive: true });
  writeFileSync(join(project, 'package.json'), '{}');
  symlinkSync(join(root, 'bin/lightcone.js'), join(project, 'node_modules/.bin/lightcone'));
  const data = join(project, 'data');
  const npx = spawn('npx', ['--no-install', 'lightcone', 'up', '--nodes=1', '--port=0', '--dir', data], { cwd: project, detached: true });
  onTestFinished(() => void (processesOf(data).length > 0 && process.kill(-(npx.pid as number), 'SIGKILL')));
  expect(String(await once(npx.stdout, 'data'))).toContain('The store is up');
  npx.kill(signal);
  await expect.poll(() => processesOf(data), PATIENT).toEqual([]);
});
