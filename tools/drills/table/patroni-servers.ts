/** Members of Patroni for the drills. */
import { dirname, join } from 'node:path';
import { findBinary } from '../../../src/clusters/adapters/index.ts';
import { EtcdServer } from './etcd-servers.ts';
import { missingFor, programOf } from './programs.ts';
import type { Stage } from './stage.ts';

const patroni = findBinary({ binary: 'patroni', package: 'patroni' });
export const USER = 'postgres';
export const HOST = '127.0.0.1';

export interface Member {
  readonly name: string;
  readonly api: number;
  readonly port: number;
}

export async function request({ api }: Member, path: string, body?: object): Promise<string> {
  const response = await fetch(`http://${HOST}:${api}${path}`, body === undefined ? {} : { method: 'PATCH', body: JSON.stringify(body) });
  if (!response.ok) throw new Error(`${path}: status ${response.status}`);
  return await response.text();
}

/** Runs one of PostgreSQL's programs to its end. */
export async function tool(stage: Stage, name: string, ...args: readonly string[]): Promise<void> {
  await (await stage.start('tool', join(dirname(programOf('postgres', 'postgres')), name), args, USER)).exited;
}

/** Starts a member, and waits until it passes the health check at `path`. */
export async function member(stage: Stage, etcd: EtcdServer, path: string, scope = 'main', dcs: object = {}): Promise<Member> {
  const [api, port] = [await stage.ports.take(), await stage.ports.take()];
  const name = `n${port}`;
  const settings = {
    name,
    scope,
    etcd3: { host: new URL(etcd.url).host },
    watchdog: { mode: 'off' },
    restapi: { listen: `${HOST}:${api}`, connect_address: `${HOST}:${api}` },
    bootstrap: { dcs: { loop_wait: 1, ...dcs }, initdb: ['no-sync', { locale: 'C' }, { auth: 'trust' }] },
    postgresql: {
      listen: `${HOST}:${port}`,
      connect_address: `${HOST}:${port}`,
      data_dir: stage.path(name),
      pgpass: stage.path(`${name}.pgpass`),
      bin_dir: dirname(programOf('postgres', 'postgres')),
      authentication: { superuser: { username: USER }, replication: { username: 'replicator' } },
      basebackup: ['no-sync', { checkpoint: 'fast' }],
      parameters: { unix_socket_directories: '', fsync: 'off' },
    },
  };
  await stage.start(name, patroni as string, [stage.write(`${name}.yaml`, JSON.stringify(settings))], USER);
  stage.atEnd(async () => {
    // Patroni detaches its PostgreSQL.
    await stage.processes.kill(name);
    await tool(stage, 'pg_ctl', 'stop', '-m', 'immediate', '-D', name);
  });
  await stage.until(`${name} is ready`, async () => (await request({ name, api, port }, path)) !== '');
  return { name, api, port };
}

export async function leader(stage: Stage, dcs: object = {}): Promise<readonly [Member, EtcdServer]> {
  const etcd = await EtcdServer.create(stage);
  await etcd.start([etcd]);
  await etcd.takesWrites();
  return [await member(stage, etcd, '/primary', 'main', dcs), etcd];
}

export const missingForPatroni = (): readonly string[] => [
  ...(patroni === null ? ['patroni'] : []),
  ...missingFor('postgres'),
  ...missingFor('etcd'),
];
