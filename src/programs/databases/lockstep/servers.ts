/** How PostgreSQL and Redis are found, created and started. Their settings are the defaults, except where a comment says why not. */
import { cpSync, realpathSync, rmSync, statSync } from 'node:fs';
import { constants, userInfo } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { findBinary, type Requirement } from '../../../systems/index.ts';
import { POSTGRES_PORT, postgresInWords } from '../postgres/in-words.ts';
import { REDIS_PORT, redisInWords } from '../redis/in-words.ts';
import { InfoFilter } from '../redis/redis-info.ts';
import { cached } from './cache.ts';
import type { Conductor } from './conductor.ts';
import { createServerFolder, type FileTree, isRoot, listFolder, NO_FILES, NOBODY } from './folders.ts';
import { type NativeCode, runTool } from './native.ts';

export interface ServerKind {
  readonly title: string;
  readonly port: number;
  /** The programs that can serve. The first that is installed is taken. */
  readonly requirements: readonly [Requirement, ...Requirement[]];
  /** The environment variable that names another binary. */
  readonly variable: string;
  /** Finds the product's name and its version in the output of `--version`. */
  readonly version: RegExp;
  readonly oldestMajor: number;
  /** In the data folder. */
  readonly socket: string;
  readonly args: readonly string[];
  /** What a killed server leaves in its folder, and would take for a sign that it still runs. */
  readonly lockFiles: readonly string[];
  /** When the server probes an idle connection. */
  readonly keepAliveMs: number;
  readonly shutdownSignal: number;
  /** Returns the files of an empty database. */
  createEmpty(binary: string, conductor: Conductor, native: NativeCode): FileTree;
  describeRequest(data: Buffer): string;
  /** From the log of a server that has started: why its runs would not repeat, or null. */
  objectionTo?(log: string): string | null;
  createFilter?(): Pick<InfoFilter, 'request' | 'reply'>;
}

export interface InstalledServer {
  readonly binary: string;
  /** Its name and version. */
  readonly label: string;
}

const serverUser = (): { readonly uid?: number; readonly gid?: number } => (isRoot() ? { uid: NOBODY, gid: NOBODY } : {});

/** Throws an Error that says what is missing. */
export function findServer({ title, requirements, variable, version: pattern, oldestMajor }: ServerKind): InstalledServer {
  const [requirement] = requirements;
  const path = process.env[variable] || requirements.map((one) => findBinary(one)).find((found) => found !== null);
  if (path === undefined) throw new Error(`${requirement.binary} is not installed (Debian: apt-get install ${requirement.package})`);
  if (!statSync(path, { throwIfNoEntry: false })?.isFile()) throw new Error(`${variable} names ${path}, which is not a file`);
  // Only the folder is resolved: redis-server is a link to a program that looks at the name by which it was called.
  const binary = join(realpathSync(dirname(path)), basename(path));
  const [, name, version] = pattern.exec(runTool(binary, ['--version'], { ...serverUser(), cwd: '/', env: {} })) ?? [];
  if (version === undefined) throw new Error(`${binary} is not ${title}`);
  if (Number.parseInt(version, 10) < oldestMajor) throw new Error(`${name} ${version} is older than ${oldestMajor}`);
  return { binary, label: `${name} ${version}` };
}

/** Small WAL segments, because each run copies one. */
const INITDB = ['--username=postgres', '--auth=trust', '--encoding=UTF8', '--no-sync', '--wal-segsize=1'];

function hasUserName(): boolean {
  try {
    return userInfo().username !== '';
  } catch {
    return false;
  }
}

function createCluster(binary: string, conductor: Conductor, native: NativeCode): string {
  const real = realpathSync(binary);
  const { size, mtimeMs } = statSync(real);
  return cached('postgres', [real, `${size} ${mtimeMs}`, ...INITDB], (draft) => {
    const folder = join(conductor.folder, 'initdb');
    createServerFolder(folder);
    const initdb = (locale: string): string =>
      runTool(join(dirname(real), 'initdb'), [...INITDB, `--locale=${locale}`, folder], {
        ...serverUser(),
        cwd: '/',
        env: { TZ: 'UTC', PATH: '/usr/bin:/bin', ...(hasUserName() ? {} : { LD_PRELOAD: native.userNameLibrary }) },
        stdio: ['ignore', 'pipe', 'pipe', conductor.input],
      });
    try {
      initdb('C.UTF-8');
    } catch {
      initdb('C');
    }
    cpSync(folder, draft, { recursive: true });
    rmSync(folder, { recursive: true });
  });
}

const POSTGRES_SETTINGS = [
  // Only the conductor can connect.
  ...['listen_addresses=', 'unix_socket_directories=.', `port=${POSTGRES_PORT}`],
  // Everything stays in the data folder. Names in /dev/shm would collide between equal seeds.
  ...['dynamic_shared_memory_type=mmap', 'logging_collector=off'],
  // The simulation gives this call its duration.
  'wal_sync_method=fdatasync',
  // Its runs do not repeat.
  'autovacuum=off',
  // Each run starts a server, so that has to be cheap.
  ...['shared_buffers=16MB', 'huge_pages=off', 'wal_init_zero=off', 'jit=off', 'max_files_per_process=100'],
  ...['max_logical_replication_workers=0', 'update_process_title=off'],
];

export const postgresServer: ServerKind = {
  title: 'PostgreSQL',
  port: POSTGRES_PORT,
  requirements: [{ binary: 'postgres', paths: ['/usr/lib/postgresql/*/bin'], package: 'postgresql' }],
  variable: 'LIGHTCONE_POSTGRES',
  version: /\((PostgreSQL)\) (\S+)/,
  oldestMajor: 13,
  socket: `.s.PGSQL.${POSTGRES_PORT}`,
  // The name of the folder differs between processes, and SQL can see it.
  args: ['-D', '/proc/self/cwd', ...POSTGRES_SETTINGS.flatMap((setting) => ['-c', setting])],
  lockFiles: ['postmaster.pid', `.s.PGSQL.${POSTGRES_PORT}.lock`],
  keepAliveMs: 7_200_000,
  shutdownSignal: constants.signals.SIGINT,
  createEmpty: (binary, conductor, native) => listFolder(createCluster(binary, conductor, native)),
  describeRequest: (data) => postgresInWords(data, true),
};

export const redisServer: ServerKind = {
  title: 'Redis',
  port: REDIS_PORT,
  requirements: [
    { binary: 'redis-server', package: 'redis-server' },
    { binary: 'valkey-server', package: 'valkey-server' },
  ],
  variable: 'LIGHTCONE_REDIS',
  version: /^(Redis|Valkey) server v=(\S+)/m,
  oldestMajor: 6,
  socket: 'redis.sock',
  args: [
    ...['--port', '0', '--unixsocket', 'redis.sock'],
    // Each write is in the log before it is answered, so it survives a kill. No background thread has a part in that.
    ...['--save', '', '--appendonly', 'yes', '--appendfsync', 'no', '--jemalloc-bg-thread', 'no'],
  ],
  lockFiles: [],
  keepAliveMs: 300_000,
  shutdownSignal: constants.signals.SIGTERM,
  createEmpty: () => NO_FILES,
  describeRequest: (data) => redisInWords(data.toString('latin1')),
  objectionTo: (log) =>
    /monotonic clock: (?!POSIX)/.test(log) ? "it was built to read the processor's clock, which is not simulated" : null,
  createFilter: () => new InfoFilter(),
};
