import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { loopbackPorts } from '../../clusters/nemesis/index.ts';
import { run } from '../shell/main.ts';
import { recordingIo } from '../testing.ts';

const folder = mkdtempSync(join(tmpdir(), 'lightcone-from-'));
const servers: Server[] = [];
afterAll(async () => {
  for (const server of servers) server.close();
  await ports.close();
  rmSync(folder, { recursive: true, force: true });
});

let made = 0;
async function init(source: string) {
  const io = recordingIo();
  const file = join(folder, `${++made}.yaml`);
  const code = await run(['plan', 'init', file, '--from', source], io);
  return { code, out: io.outText(), err: io.errText(), plan: code === 0 ? readFileSync(file, 'utf8') : '', file };
}

/** One member as etcd 3.5 answers. */
async function member(id: number, peers: { readonly [hex: string]: readonly [count: number, seconds: number] }): Promise<string> {
  const members = ['a', 'b', 'c'].map((name, i) => ({ ID: String(16 + i), name }));
  const metrics = Object.entries(peers).map(
    ([to, [count, sum]]) =>
      `etcd_network_peer_round_trip_time_seconds_sum{To="${to}"} ${sum}\netcd_network_peer_round_trip_time_seconds_count{To="${to}"} ${count}`,
  );
  const server = createServer(({ url }, answer) => {
    if (url === '/metrics') answer.end(metrics.join('\n'));
    else answer.end(JSON.stringify(url === '/v3/cluster/member/list' ? { members } : { header: { member_id: String(id) } }));
  });
  servers.push(server);
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

it('etcd: members and the round trips between them', async () => {
  const first = await member(16, { '11': [10, 0.2], '12': [4, 0.4] });
  const { out, plan } = await init(`etcd:${first}`);
  expect(plan).toContain('name: b');
  expect(out).toMatch(/^a: 0 log entries behind\nNo round trip is known between b and c: name the addresses of all members/);
  const whole = await init(`etcd:${first},${await member(17, { '12': [1, 0.05] })}`);
  expect(whole.out).not.toMatch(/No round trip/);
  const io = recordingIo();
  expect([await run(['plan', whole.file], io), io.outText()]).toEqual([
    0,
    expect.stringMatching(/^etcd: 3 nodes in 3 regions, Raft, led from [ab]\.$/m),
  ]);
  await run(['plan', 'audit', whole.file], io);
  expect(io.outText()).toMatch(/done: Distances are measured\n.*\n +open: No single zone stops it \(no `zone` is given for a, b, c\)/);
});

it('Kubernetes: nodes with their regions and zones', async () => {
  const labels = (region: string, zone: string) => ({ 'topology.kubernetes.io/region': region, 'topology.kubernetes.io/zone': zone });
  const items = ['a', 'b', 'c'].map((zone) => ({
    metadata: { name: `node-${zone}`, labels: labels('eu-central-1', `eu-central-1${zone}`) },
  }));
  const file = join(folder, 'nodes.json');
  writeFileSync(file, JSON.stringify({ items }));
  expect((await init(`kubernetes:${file}`)).plan).toContain('  - name: node-b\n    region: eu-central-1\n    zone: eu-central-1b');
  writeFileSync(file, '{"items": [{}]}');
  expect((await init(`kubernetes:${file}`)).err).toMatch(/no node has the label topology\.kubernetes\.io\/region/);
});

const ports = loopbackPorts();
/** Nobody listens there. */
const closed = await ports.take();

it.each([
  ['consul:x', 2, '--from takes etcd:http://HOST:2379, postgres://... or kubernetes:FILE, not "consul:x"'],
  [`etcd:http://127.0.0.1:${closed}`, 5, `http://127.0.0.1:${closed}/v3/maintenance/status does not answer`],
  [`etcd:http://user:secret@127.0.0.1:${closed}`, 2, '--from: write members of etcd as http://HOST:PORT, without user and password'],
  [`postgres://user:sec/secret@127.0.0.1:${closed}/x`, 2, 'write a / or @ in its password as %2F or %40'],
  [`postgres://user:secret@127.0.0.1:${closed}/x`, 5, `PostgreSQL at 127.0.0.1:${closed} does not answer`],
])('%s: one sentence without secrets', async (source, exit, sentence) => {
  const { code, err } = await init(source);
  expect([code, err]).toEqual([exit, expect.stringContaining(sentence)]);
  expect(err).not.toContain('secret');
});
