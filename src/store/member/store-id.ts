/** Tells which store a folder belongs to, also when it is damaged. The file `store-id` repeats the id that `member.json` has. */
import { join } from 'node:path';
import { writeAtomically } from '../../durable-write/index.ts';
import { isDiskFull, readWholeFile } from '../../host/index.ts';
import type { FolderFiles } from './folder.ts';
import { readFounding } from './founding-files.ts';
import { readIdentity } from './identity.ts';

const STORE_ID_FILE = 'store-id';

async function readCopy({ dir, files }: FolderFiles): Promise<string | undefined> {
  const text = String(await readWholeFile(files, join(dir, STORE_ID_FILE)).catch(() => ''));
  return /^([\da-f]{1,16})\n$/.exec(text)?.[1];
}

export async function saveStoreId(folder: FolderFiles, id: string): Promise<void> {
  if ((await readCopy(folder)) === id) return;
  await writeAtomically(folder.files, join(folder.dir, STORE_ID_FILE), (file) => file.write(Buffer.from(`${id}\n`), 0)).catch((error) => {
    // A start must not need free space.
    if (!isDiskFull(error)) throw error;
  });
}

/** In hexadecimal. Undefined if every file that has the id is lost. */
export async function readStoreId(folder: FolderFiles): Promise<string | undefined> {
  const identity = await readIdentity(folder.files, folder.dir).catch(() => undefined);
  return identity?.clusterId.toString(16) ?? (await readCopy(folder)) ?? (await readFounding(folder))?.clusterId;
}
