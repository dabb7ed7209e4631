/**
 * Records of a replica in one file. Each has its length and a digest, so a record that was cut off is known and left out. An
 * empty record says that the file was closed: without it, the end may be missing. A snapshot is written beside the file and
 * then takes its place. A second process that opens the file is refused.
 */
import { appendFileSync, existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { type FileHandle, open, readFile, rename, writeFile } from 'node:fs/promises';
import { dirname, resolve } from 'node:path';
import { digest, LightconeError } from '../core/index.ts';
import { type Storage, storageError } from './saved-replica.ts';

/** "LCRF", and the version. */
const HEAD = Buffer.from([0x4c, 0x43, 0x52, 0x46, 1]);
const DIGEST = 16;
const EXTRA = 4 + DIGEST;

function framed(record: Uint8Array): Buffer {
  const head = Buffer.alloc(EXTRA);
  head.writeUInt32BE(record.length);
  head.write(digest(record), 4, 'latin1');
  return Buffer.concat([head, record]);
}

const CLOSED = new Uint8Array();

/** The whole records from the start. */
function readRecords(bytes: Buffer): { readonly records: readonly Uint8Array[]; readonly isWhole: boolean } {
  const records: Uint8Array[] = [];
  let at = HEAD.length;
  while (at + EXTRA <= bytes.length) {
    const end = at + EXTRA + bytes.readUInt32BE(at);
    const record = new Uint8Array(bytes.subarray(at + EXTRA, end));
    if (end > bytes.length || digest(record) !== bytes.toString('latin1', at + 4, at + EXTRA)) break;
    records.push(record);
    at = end;
  }
  return { records: records.filter(({ length }) => length > 0), isWhole: at === bytes.length && records.at(-1)?.length === 0 };
}

/** What this process has open, and how it ends without `close`. */
const held = new Map<string, () => void>();
let willEnd = false;

function isAlive(pid: number): boolean {
  try {
    return process.kill(pid, 0);
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'EPERM';
  }
}

/** Throws LC_FILE if another process, or this one, has the file open. The lock of a process that crashed is taken over. */
function lock(path: string, atExit: () => void): void {
  const file = `${path}.lock`;
  try {
    writeFileSync(file, `${process.pid}`, { flag: 'wx' });
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error;
    const pid = Number(readFileSync(file, 'utf8'));
    if (held.has(path) || (pid !== process.pid && isAlive(pid)))
      throw new LightconeError('LC_FILE', `${path} is open in process ${pid}: a replica has one process at a time`, { path, pid }, error);
    writeFileSync(file, `${process.pid}`);
  }
  held.set(path, atExit);
  if (willEnd) return;
  willEnd = true;
  process.once('exit', () => {
    for (const end of held.values()) end();
  });
}

function unlock(path: string): void {
  held.delete(path);
  rmSync(`${path}.lock`, { force: true });
}

async function syncFolder(path: string): Promise<void> {
  // Windows opens no folders.
  if (process.platform === 'win32') return;
  const folder = await open(dirname(path));
  await folder.sync().finally(() => folder.close());
}

class FileStorage implements Storage {
  readonly name: string;
  readonly #path: string;
  #file: FileHandle | null = null;
  #isLocked = false;
  /** All that was written is there. */
  #isClosable = false;

  constructor(path: string) {
    this.name = path;
    this.#path = resolve(path);
  }

  async read(): Promise<{ readonly records: readonly Uint8Array[]; readonly isWhole: boolean }> {
    return await this.#told('cannot be read', async () => {
      lock(this.#path, () => this.#exit());
      this.#isLocked = true;
      if (!existsSync(this.#path)) return { records: [], isWhole: true };
      const bytes = await readFile(this.#path);
      const { records, isWhole } = readRecords(bytes);
      if (!HEAD.equals(bytes.subarray(0, HEAD.length)) || records.length === 0)
        throw new LightconeError(
          'LC_FILE',
          `${this.#path} is not a replica of this version, or is damaged: restore it from a copy, or choose another name`,
          {
            path: this.#path,
          },
        );
      this.#file = await open(this.#path, 'a');
      return { records, isWhole };
    });
  }

  async append(records: readonly Uint8Array[]): Promise<void> {
    await this.#told('cannot be written', async () => {
      this.#isClosable = false;
      await this.#file?.appendFile(Buffer.concat(records.map(framed)));
      await this.#file?.datasync();
      this.#isClosable = true;
    });
  }

  async replace(record: Uint8Array): Promise<void> {
    await this.#told('cannot be written', async () => {
      const next = `${this.#path}.new`;
      await writeFile(next, Buffer.concat([HEAD, framed(record)]), { flush: true });
      await this.#file?.close();
      this.#file = null;
      await rename(next, this.#path);
      await syncFolder(this.#path);
      this.#file = await open(this.#path, 'a');
      this.#isClosable = true;
    });
  }

  async close(): Promise<void> {
    if (this.#isClosable) await this.append([CLOSED]);
    await this.#file?.close();
    this.#file = null;
    if (this.#isLocked) unlock(this.#path);
    this.#isLocked = false;
  }

  /** The process ends: nothing can wait any more. */
  #exit(): void {
    if (this.#isClosable) appendFileSync(this.#path, framed(CLOSED));
    unlock(this.#path);
  }

  async #told<R>(what: string, work: () => Promise<R>): Promise<R> {
    try {
      return await work();
    } catch (error) {
      throw error instanceof LightconeError ? error : storageError(`${this.#path} ${what}`, error);
    }
  }
}

/** For `SavedReplica.open`, in Node.js. */
export const fileStorage = (path: string): Storage => new FileStorage(path);
