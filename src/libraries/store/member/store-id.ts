/**
 * The ids of stores that a folder keeps. `store-id` repeats the id in `member.json`, so that a damaged folder still tells its store.
 * `abandoned` lists the stores that the operator has given up, whose machines may return after the option has left the command.
 */
import { join } from 'node:path';
import { writeAtomically } from '../../../base/node/write-atomically.ts';
import { isDiskFull, readWholeFile } from '../../real-time-host/index.ts';
import type { FolderFiles } from './folder.ts';
import { readFounding } from './founding-files.ts';
import { readIdentity } from './identity.ts';

const STORE_ID_FILE = 'store-id';
const ABANDONED_FILE = 'abandoned';

async function readIds({ dir, files }: FolderFiles, name: string): Promise<string[]> {
  const text = String(await readWholeFile(files, join(dir, name)).catch(() => ''));
  return text.match(/^[\da-f]{1,16}(?=\n)/gm) ?? [];
}

async function saveIds(folder: FolderFiles, name: string, ids: readonly string[]): Promise<void> {
  if ((await readIds(folder, name)).join() === ids.join()) return;
  const bytes = Buffer.from(`${ids.join('\n')}\n`);
  await writeAtomically(folder.files, join(folder.dir, name), (file) => file.write(bytes, 0)).catch((error) => {
    // A start must not need free space.
    if (!isDiskFull(error)) throw error;
  });
}

export const saveStoreId = (folder: FolderFiles, id: string): Promise<void> => saveIds(folder, STORE_ID_FILE, [id]);

export const readAbandoned = (folder: FolderFiles): Promise<string[]> => readIds(folder, ABANDONED_FILE);

/** Returns these ids together with those of earlier starts. */
export async function rememberAbandoned(folder: FolderFiles, ids: readonly string[]): Promise<readonly string[]> {
  const all = [...new Set([...(await readAbandoned(folder)), ...ids])];
  await saveIds(folder, ABANDONED_FILE, all);
  return all;
}

/** In hexadecimal. Undefined if every file that has the id is lost. */
export async function readStoreId(folder: FolderFiles): Promise<string | undefined> {
  const identity = await readIdentity(folder.files, folder.dir).catch(() => undefined);
  return identity?.clusterId.toString(16) ?? (await readIds(folder, STORE_ID_FILE))[0] ?? (await readFounding(folder))?.clusterId;
}
