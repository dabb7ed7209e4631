/** A temporary Redis or Valkey. It listens only on a Unix socket in a private folder, and keeps nothing on disk. */
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { redisProgram } from '../../../../clusters/adapters/index.ts';
import { openRealStore } from '../../../database-changes/index.ts';
import { admitWithRewriter } from '../../shared/rewriting-stream.ts';
import { loadFolder, saveFolder } from '../../shared/saved-folder.ts';
import type { KeptProcess, OpenServer, SavedServer } from '../../shared/server.ts';
import { authorityOf, OpenStreams } from '../../shared/streams.ts';
import { createServerFolder, refuseServerUrl, requireServer, startServer } from '../../shared/temporary-server.ts';
import { queryRedis } from '../changes/ask.ts';
import { openRedisStore } from '../changes/contents.ts';
import { RedisLogin } from '../login.ts';

const textOf = (value: string | number | boolean): string => (typeof value === 'boolean' ? (value ? 'yes' : 'no') : String(value));

type Ask = (...words: string[]) => Promise<unknown>;

/** What a dump would not bring back: settings, users, scripts, and data that expires meanwhile. Null if the server refuses a command. */
async function describeVolatileState(ask: Ask): Promise<string | null> {
  const answers = await Promise.all([ask('INFO'), ask('CONFIG', 'GET', '*'), ask('ACL', 'LIST')]).catch(() => null);
  return (
    answers &&
    JSON.stringify([
      String(answers[0]).match(/number_of_cached_scripts:\d+|,(expires|subexpiry|keys_with_volatile_items)=[1-9]/g),
      answers.slice(1),
    ])
  );
}

export const openRedisServer: OpenServer = async (database, keeper) => {
  refuseServerUrl(database, redisProgram, 'its scripts and channels reach beyond a numbered database');
  const { binary, label } = requireServer(redisProgram);
  const folder = createServerFolder(keeper, 'redis');
  const address = { path: join(folder, 'redis.sock') };
  const settings = { save: '', ...database.settings, port: 0, unixsocket: address.path };
  const args = Object.entries(settings).flatMap(([name, value]) => [`--${name}`, textOf(value)]);
  const streams = new OpenStreams();
  const ask: Ask = (...words) => queryRedis(address, words);
  const start = (): Promise<KeptProcess> => startServer(keeper, redisProgram.title, { file: binary, args, cwd: folder }, () => ask('PING'));
  let server = await start();
  const firstState = await describeVolatileState(ask);
  /** That also closes the connections of the store. */
  const stop = (): Promise<void> => {
    streams.destroyAll();
    return server.stop();
  };
  return {
    label,
    hasLearnedTls: false,
    urlAt: (endpoint) => `redis://${authorityOf(endpoint)}`,
    admit: (client, arrival) => admitWithRewriter(client, arrival, address, new RedisLogin(), streams),
    redis: (words) => queryRedis(address, words),
    // A command such as BLPOP waits for data, and not for a lock.
    countLockWaits: async () => 0,
    async endBlocking(verbs): Promise<void> {
      for (const [, id = '', verb = ''] of String(await ask('CLIENT', 'LIST')).matchAll(/^id=(\d+) .* flags=\w*b\w* .* cmd=(\w+)/gm))
        if (verbs.has(verb.toUpperCase())) await ask('CLIENT', 'UNBLOCK', id);
    },
    openStores: async () => [await openRealStore(async () => [await openRedisStore(address)])],
    async save(saved): Promise<SavedServer | null> {
      if (firstState === null || (await describeVolatileState(ask)) !== firstState || 'dir' in settings) return null;
      await ask('SAVE');
      return (await saveFolder(keeper, folder, saved)) ? { folder: saved } : null;
    },
    // A restart also undoes CONFIG SET, and forgets users, scripts and functions.
    async reset(saved): Promise<void> {
      await stop();
      await rm(folder, { recursive: true, force: true });
      if (saved === undefined) createServerFolder(keeper, 'redis');
      else await loadFolder(keeper, saved.folder, folder);
      server = await start();
    },
    close: stop,
  };
};
