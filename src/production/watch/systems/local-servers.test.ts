import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { localServers } from './local-servers.ts';

const proc = mkdtempSync(join(tmpdir(), 'lightcone-proc-'));
afterAll(() => rmSync(proc, { recursive: true, force: true }));

/** A process that listens on these ports. */
function process(pid: number, words: readonly string[], ...ports: readonly number[]): readonly string[] {
  mkdirSync(join(proc, String(pid), 'fd'), { recursive: true });
  writeFileSync(join(proc, String(pid), 'cmdline'), words.join('\0'));
  return ports.map((port, i) => {
    symlinkSync(`socket:[${port}]`, join(proc, String(pid), 'fd', String(i)));
    return `   0: 0100007F:${port.toString(16).toUpperCase()} 00000000:0000 0A 00000000:00000000 00:00000000 00000000 0 0 ${port} 1`;
  });
}

it('finds servers by what runs and where it listens, without asking them', () => {
  const lines = [
    ...process(10, ['/usr/lib/postgresql/15/bin/postgres', '-D', '/data'], 6000),
    ...process(11, ['postgres: checkpointer']),
    ...process(12, ['etcd', '--listen-peer-urls', 'http://0.0.0.0:7001', '--listen-client-urls', 'http://0.0.0.0:7000'], 7001, 7000),
    ...process(13, ['/usr/bin/postgres']),
    ...process(14, ['node', 'postgres'], 8000),
  ];
  mkdirSync(join(proc, 'net'));
  writeFileSync(join(proc, 'net', 'tcp'), ['  sl  local_address rem_address   st', ...lines].join('\n'));
  expect(localServers(proc)).toEqual([
    { system: 'etcd', address: 'http://127.0.0.1:7000' },
    { system: 'postgres', address: 'postgres://127.0.0.1:5432' },
    { system: 'postgres', address: 'postgres://127.0.0.1:6000' },
  ]);
  expect(localServers(join(proc, 'nowhere'))).toEqual([]);
});
