/**
 * Exchanges through a folder that others see, too: a network drive, a folder that is kept in step, a USB stick. Each replica
 * writes one file with all that it knows, and reads those of the others.
 */
import { readdir, readFile, rename, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { digest, LightconeError, Reader, Writer } from '../core/index.ts';
import type { Connects } from './connects.ts';
import { knowledgeOf } from './exchange.ts';
import { storageError } from './saved-replica.ts';

const SUFFIX = '.replica';

function read(store: Connects, bytes: Uint8Array): void {
  const r = new Reader(bytes);
  const messages = [r.blob(), r.blob()];
  if (r.text() !== digest(bytes, r.at - 17)) r.fail('the file is damaged');
  r.done();
  const link = store.connect(() => {});
  try {
    for (const message of messages) link.receive(message);
  } finally {
    link.close();
  }
}

/**
 * Merges the files of other replicas in a folder, and writes this replica's state under the name `own`. Returns an error for
 * each damaged or incomplete file, and still reads the others. Throws LC_FILE if the folder cannot be used.
 */
export async function exchangeInFolder(folder: string, store: Connects, own: string): Promise<readonly LightconeError[]> {
  const refused: LightconeError[] = [];
  const file = `${encodeURIComponent(own)}${SUFFIX}`;
  try {
    for (const name of (await readdir(folder)).sort()) {
      if (!name.endsWith(SUFFIX) || name === file) continue;
      try {
        read(store, new Uint8Array(await readFile(join(folder, name))));
      } catch (error) {
        if (!(error instanceof LightconeError)) throw error;
        refused.push(new LightconeError(error.code, `${name}: ${error.message}`, { name }, error));
      }
    }
    const w = new Writer();
    for (const message of await knowledgeOf(store)) w.blob(message);
    w.text(digest(w.bytes, w.length));
    const path = join(folder, file);
    await writeFile(`${path}.new`, w.take(), { flush: true });
    await rename(`${path}.new`, path);
    return refused;
  } catch (error) {
    throw error instanceof LightconeError ? error : storageError(`the folder ${folder} cannot be used`, error);
  }
}
