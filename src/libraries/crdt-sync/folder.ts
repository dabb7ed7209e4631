/**
 * Exchanges through a folder that others see, too: a network drive, a folder that is kept in step, a USB stick. Each replica
 * writes one file with all that it knows, and reads those of the others. The files hold whole states and no cursor points into
 * the folder, so it may be emptied or restored at any time.
 */
import { readdir, readFile, stat } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { copyValue, digest, getOrCreate, LightconeError, Reader, Writer } from '../../base/core/index.ts';
import { MAX_CHANGE_BYTES, messageBytes, messageFrom } from '../crdt/index.ts';
import { type Connects, openLink, randomName } from './connects.ts';
import { keepDamaged, replaceFile } from './durable-files.ts';
import { deliver, storageError } from './errors.ts';
import { knowledgeOf } from './exchange.ts';
import { clockError } from './refusals.ts';

const SUFFIX = '.replica';
/** A text of 16 digits at the end of a file. */
const CHECKSUM_BYTES = 17;

/** For each store, the checksums of the files that it merged or wrote last, by path. */
const merged = new WeakMap<Connects, Map<string, string>>();

/** A file holds one message, so a state in pieces does not fit. */
function checkSize([, ...state]: readonly Uint8Array[], path: string): void {
  if (state.length === 1 && (state[0] as Uint8Array).length <= MAX_CHANGE_BYTES) return;
  const advice = 'delete data, or use another channel';
  throw new LightconeError('LC_FILE', `${path} was not written, because a folder holds states of up to 64 MiB: ${advice}`, { path });
}

function encodeFile([hello, state]: readonly Uint8Array[]): Uint8Array {
  const w = new Writer();
  // Without its cursors, the file changes only when the data does.
  const greeting = messageFrom(hello as Uint8Array);
  w.blob(greeting.kind === 'hello' ? messageBytes({ kind: 'hello', name: greeting.name, heard: new Map() }) : (hello as Uint8Array));
  w.blob(state as Uint8Array);
  w.text(digest(w.bytes, w.length));
  return w.take();
}

function decodeFile(bytes: Uint8Array): { readonly state: Uint8Array; readonly checksum: string } {
  const r = new Reader(bytes);
  r.blob(); // The greeting, which earlier releases need.
  const state = r.blob();
  const checksum = r.text();
  if (checksum !== digest(bytes, r.at - CHECKSUM_BYTES)) r.fail('the file is damaged');
  r.done();
  return { state, checksum };
}

/** Merges a file unless it is unchanged. Returns its checksum. */
function mergeFile(store: Connects, bytes: Uint8Array, lastChecksum: string | undefined): string {
  const { state, checksum } = decodeFile(bytes);
  if (checksum === lastChecksum) return checksum;
  const link = openLink(store, () => {}, true);
  try {
    // Nobody reads the replies.
    link.setPaused?.(true);
    // One name and no number for all files, or the store would keep a cursor for every session of every writer.
    const message = messageFrom(state);
    link.receive(messageBytes({ kind: 'hello', name: 'a folder', heard: new Map() }));
    deliver(link, messageBytes(message.kind === 'change' ? { ...message, base: 0, number: 0 } : message));
    return checksum;
  } finally {
    link.close();
  }
}

/** A network drive dates a new file by its own clock, which is the only other clock that a writer can see. */
async function checkClock(state: Uint8Array, path: string): Promise<readonly LightconeError[]> {
  const message = messageFrom(state);
  const written = await stat(path).catch(() => null);
  const error = message.kind === 'change' && written !== null ? clockError(message.change, written.mtimeMs, "the folder's clock") : null;
  const name = basename(path);
  return error === null ? [] : [new LightconeError(error.code, `${name}: ${error.message}`, { name })];
}

/**
 * Merges the files in a folder, and writes this replica's state under the name `own`. Returns an error for each file that is damaged,
 * incomplete, unreadable or ahead in time, and still reads the others.
 * Throws LC_FILE if the folder cannot be used, or the state is too large.
 */
export async function exchangeInFolder(folder: string, store: Connects, own: string): Promise<readonly LightconeError[]> {
  const refused: LightconeError[] = [];
  const ownPath = join(folder, `${encodeURIComponent(copyValue(own, 'own') as string)}${SUFFIX}`);
  const checksums = getOrCreate(merged, store, () => new Map<string, string>());
  let ownChecksum = '';
  try {
    for (const name of (await readdir(folder)).filter((file) => file.endsWith(SUFFIX)).sort()) {
      const path = join(folder, name);
      let bytes: Uint8Array | null = null;
      try {
        bytes = new Uint8Array(await readFile(path));
        // The replica's own file, too: after a restore from a backup it has changes that the replica lacks.
        const checksum = mergeFile(store, bytes, checksums.get(path));
        checksums.set(path, checksum);
        if (path === ownPath) ownChecksum = checksum;
      } catch (cause) {
        const error = storageError('the file cannot be read', cause);
        if (error.code === 'LC_CLOSED' || (path === ownPath && bytes === null)) throw cause;
        const kept = path === ownPath && bytes !== null ? `; it is kept as ${await keepDamaged(path, bytes)}` : '';
        refused.push(new LightconeError(error.code, `${name}: ${error.message}${kept}`, { name }, error));
      }
    }
    const knowledge = await knowledgeOf(store);
    checkSize(knowledge, ownPath);
    const bytes = encodeFile(knowledge);
    const { state, checksum } = decodeFile(bytes);
    // Copies of one replica may use the same name at the same time.
    if (checksum !== ownChecksum) {
      await replaceFile(ownPath, `${ownPath}.${randomName()}.new`, bytes);
      refused.push(...(await checkClock(state, ownPath)));
    }
    checksums.set(ownPath, checksum);
    return refused;
  } catch (error) {
    throw storageError(`the folder ${folder} cannot be used`, error);
  }
}
