/** A store in the caller's own process. */

import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { checkFields, LightconeError, type OptionFields } from '../../../base/core/index.ts';
import { clearTimeout, setTimeout } from '../../../base/node/real-time.ts';
import { ClusterFolder } from './cluster-folder.ts';
import { StoreServer } from './store-server.ts';

export interface StartStoreOptions {
  /** The number of members, from 1 to 9. Default: 1, or as many as `dir` has. */
  readonly nodes?: number | undefined;
  /** Where the data is kept. Default: a temporary folder, which `close` deletes. */
  readonly dir?: string | undefined;
  /** The first member's client port on 127.0.0.1. Default: any free port, or the one that `dir` had. */
  readonly port?: number | undefined;
  /** Default: 1000. */
  readonly electionTimeoutMs?: number | undefined;
  /** The size of keys and history above which writes are refused. Default: 1 GiB, or a third of a smaller heap. */
  readonly quotaBytes?: number | undefined;
  /** Compacts all but this many revisions. Default: the whole history is kept. */
  readonly keepRevisions?: number | undefined;
}

const START_FIELDS: OptionFields<StartStoreOptions> = {
  nodes: { otherNames: ['members', 'replicas'] },
  dir: { otherNames: ['path', 'directory', 'folder', 'dataDir', 'data', 'file', 'storage'] },
  port: 'refuse',
  electionTimeoutMs: 'refuse',
  quotaBytes: 'refuse',
  keepRevisions: 'refuse',
};

export interface RunningStore extends AsyncDisposable {
  /** The client URL of each member. */
  readonly endpoints: string[];
  /** Stops the members. */
  close(): Promise<void>;
}

export const settingLimits = {
  nodes: [1, 9],
  port: [0, 65_535],
  electionTimeoutMs: [100, 60_000],
  quotaBytes: [1024, 8 * 1024 ** 3],
  keepRevisions: [1, Number.MAX_SAFE_INTEGER],
} as const;

const READY_TIMEOUT_MS = 60_000;

function checkOptions(options: StartStoreOptions): void {
  for (const [name, value] of Object.entries(options)) {
    if (value === undefined || (name === 'dir' && typeof value === 'string' && value !== '')) continue;
    const [min, max] = settingLimits[name as keyof typeof settingLimits] ?? [];
    if (min !== undefined && Number.isInteger(value) && value >= min && value <= max) continue;
    const advice = min === undefined ? 'give the path of a folder' : `give an integer from ${min} to ${max}`;
    throw new LightconeError('LC_USAGE', `startStore cannot use ${name}: ${String(value)}; ${advice}`, { name });
  }
}

async function startMembers(folder: ClusterFolder, servers: StoreServer[]): Promise<string[]> {
  const { dir } = folder;
  let fail: ((error: Error) => void) | undefined;
  const failed = new Promise<never>((_, reject) => {
    fail = reject;
  });
  failed.catch(() => {});
  const stopped = (error?: Error): void => {
    if (fail) fail(error ?? new LightconeError('LC_MEMBERSHIP', `a member of ${dir} was removed from its cluster: delete its folder`));
    else if (error) process.emitWarning(`a member of the store in ${dir} has stopped: ${error.message}`);
  };
  const start = async (place: (typeof folder.places)[number]): Promise<void> => {
    servers.push(await StoreServer.start(folder.configOf(place), { log: () => {}, stopped }));
  };
  for (const result of await Promise.allSettled(folder.places.map(start))) if (result.status === 'rejected') throw result.reason;
  const late = new LightconeError(
    'LC_NO_LEADER',
    `the store in ${dir} has no leader after ${READY_TIMEOUT_MS / 1000} s: start its other members`,
  );
  const timer = setTimeout(() => fail?.(late), READY_TIMEOUT_MS);
  try {
    const ready = await Promise.race([Promise.all(servers.map((server) => server.ready())), failed]);
    if (ready.includes(false)) await failed;
  } finally {
    clearTimeout(timer);
    fail = undefined;
  }
  folder.markFounded();
  return folder.places.map(({ clientUrl }) => clientUrl);
}

/**
 * Starts a store that speaks etcd's API in this process, on the loopback interface. It resolves when the store takes writes.
 *
 * @example
 * ```ts
 * import { startStore } from 'lightcone/store';
 *
 * const server = await startStore();
 * console.log(server.endpoints); // one URL, on a free port
 * await server.close();
 * ```
 */
export async function startStore(options: StartStoreOptions = {}): Promise<RunningStore> {
  checkFields('startStore', options, START_FIELDS, { unknown: 'refuse' });
  checkOptions(options);
  const dir = options.dir ?? (await mkdtemp(join(tmpdir(), 'lightcone-store-')));
  const servers: StoreServer[] = [];
  let folder: ClusterFolder | undefined;
  const close = async (): Promise<void> => {
    await Promise.all(servers.map((server) => server.close()));
    folder?.close();
    if (options.dir === undefined) await rm(dir, { recursive: true, force: true });
  };
  try {
    folder = await ClusterFolder.open({ ...options, dir }, { nodes: 1, port: 0 });
    return { endpoints: await startMembers(folder, servers), close, [Symbol.asyncDispose]: close };
  } catch (error) {
    await close();
    throw error;
  }
}
