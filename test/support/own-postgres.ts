/** A PostgreSQL server that a test starts itself, on a free port. */
import { execFileSync } from 'node:child_process';
import { chmodSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { binariesOf, findBinary, systemNamed } from '../../src/clusters/adapters/index.ts';
import { loopbackPorts, managedProcesses } from '../../src/clusters/nemesis/index.ts';
import { sqlSession } from '../../src/libraries/event-store/testing.ts';

const postgres = systemNamed('postgres');
export const hasPostgres = postgres.requires.every((requirement) => findBinary(requirement) !== null);

export interface OwnPostgres {
  /** The address of a new, empty database. */
  database(name: string): Promise<string>;
  /** The output of `pg_dump`, as statements that a session can run. */
  dump(address: string): string;
  /** Starts a streaming standby, and returns the address of the same database there. */
  standby(address: string): Promise<string>;
  /** `kill -9`. */
  kill(): Promise<void>;
  start(): Promise<void>;
  end(): Promise<void>;
}

/** After a kill, PostgreSQL forces every file of every database to the disk, one by one, unless it is told the last of these. */
const settings = ['listen_addresses=127.0.0.1', 'unix_socket_directories=', 'recovery_init_sync_method=syncfs'];

/** Waits until it answers. */
export async function serves(address: string): Promise<void> {
  for (let tried = 0; ; tried++)
    try {
      return await (await sqlSession(address)).close();
    } catch (error) {
      if (tried > 200) throw error;
      await sleep(100);
    }
}

export async function ownPostgres(): Promise<OwnPostgres> {
  const directory = mkdtempSync(join(tmpdir(), 'lightcone-postgres-'));
  const [data, owned] = [join(directory, 'data'), join(directory, 'run')];
  mkdirSync(owned);
  chmodSync(directory, 0o777);
  const processes = managedProcesses({ directory: owned });
  const ports = loopbackPorts();
  const port = await ports.take();
  const binary = binariesOf(postgres);
  const spawn = (command: string, ...args: readonly string[]): ReturnType<typeof processes.spawn> =>
    processes.spawn({ owner: command, command: binary(command), args, cwd: directory, user: 'postgres', logFile: join(directory, 'log') });
  const address = (database: string): string => `postgres://postgres@127.0.0.1:${port}/${database}`;
  const start = async (): Promise<void> => {
    await spawn('postgres', '-D', data, '-p', String(port), ...settings.flatMap((setting) => ['-c', setting]));
    await serves(address('postgres'));
  };
  await (await spawn('initdb', '-D', data, '-U', 'postgres', '-A', 'trust', '-E', 'UTF8', '--locale', 'C', '--no-sync')).exited;
  await start();
  return {
    async database(name) {
      const admin = await sqlSession(address('postgres'));
      await admin.query(`CREATE DATABASE ${name}`);
      await admin.close();
      return address(name);
    },
    dump(from) {
      const dump = execFileSync(join(dirname(binary('initdb')), 'pg_dump'), ['--inserts', from], { encoding: 'utf8' });
      return dump.replace(/^\\.*$/gm, '');
    },
    async standby(of) {
      const standbyPort = await ports.take();
      const copy = join(directory, `standby-${standbyPort}`);
      const command = join(dirname(binary('initdb')), 'pg_basebackup');
      const args = ['-d', of, '-D', copy, '-R', '-c', 'fast', '--no-sync'];
      await (await processes.spawn({ owner: 'backup', command, args, cwd: directory, user: 'postgres', logFile: join(directory, 'log') }))
        .exited;
      await spawn('postgres', '-D', copy, '-p', String(standbyPort), ...settings.flatMap((setting) => ['-c', setting]));
      const there = Object.assign(new URL(of), { port: standbyPort }).href;
      await serves(there);
      return there;
    },
    kill: () => processes.kill('postgres'),
    start,
    async end() {
      await processes.stop('postgres', 5000, 'SIGINT');
      await processes.stopAll(2000);
      await ports.close();
      rmSync(directory, { recursive: true, force: true });
    },
  };
}
