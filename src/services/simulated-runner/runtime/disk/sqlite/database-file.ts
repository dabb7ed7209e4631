/**
 * An SQLite database on a simulated disk. SQLite writes below `node:fs`, so nobody sees its fsyncs. After each event the
 * headers of its files say what was committed (sqlite.org/fileformat2.html, walformat.html), and its settings whether SQLite
 * has forced that to the disk (sqlite.org/pragma.html#pragma_synchronous). What it has is kept for power cuts.
 */
import { closeSync, openSync, readFileSync, readSync, rmSync, writeFileSync } from 'node:fs';
import { getOrCreate } from '../../../../../base/core/index.ts';
import { attempt } from '../../../../../base/node/attempt.ts';
import { refuse } from '../../process/life.ts';
import type { Disk, Inode, NativeFile } from '../disk.ts';

/** One that a program has opened. */
export interface Connection {
  /** What a PRAGMA answers. Throws while the connection reads, or another one writes. */
  pragma(name: string): unknown;
  close(): void;
}

interface Settings {
  /** SQLite changes it for all connections but the one that commits. */
  readonly version: number;
  readonly synchronous: number;
  readonly journal: string;
}

function asked(connection: Connection): Settings | null {
  try {
    const [version, synchronous, journal] = ['data_version', 'synchronous', 'journal_mode'].map((name) => connection.pragma(name));
    return { version: Number(version), synchronous: Number(synchronous), journal: String(journal) };
  } catch {
    return null;
  }
}

/** What was committed. In WAL mode it is in frames of the log, of which the first `moved` are in the database, too. */
interface Committed {
  readonly inLog: boolean;
  /** Counts commits without a log, and some others. */
  readonly changes: number;
  /** The name of the log; '' if it is empty. */
  readonly log: string;
  readonly frames: number;
  readonly moved: number;
}

interface Kept {
  readonly database: Buffer;
  readonly journal: Buffer;
  readonly log: Buffer;
  readonly committed: Committed;
}

const [NORMAL, FULL, EXTRA] = [1, 2, 3];
const WAL_MODE = 2;
const LOG_HEADER = 32;
const FRAME_HEADER = 24;
/** Of the bytes of a file, these tell what was committed. */
const HEAD = 100;
const EMPTY = Buffer.alloc(0);
const NOTHING: Committed = { inLog: false, changes: 0, log: '', frames: 0, moved: 0 };
const PRESET: Settings = { version: 0, synchronous: FULL, journal: 'delete' };

function contents(path: string): Buffer {
  return attempt(() => readFileSync(path)) ?? EMPTY;
}

function put(path: string, data: Buffer): void {
  if (data.length > 0) writeFileSync(path, data);
  else rmSync(path, { force: true });
}

export class DatabaseFile implements NativeFile {
  readonly #disk: Disk;
  readonly #inode: Inode;
  /** Where the host has it. */
  #place: string;
  readonly #connections = new Map<Connection, Settings>();
  /** Of the last connection that was closed. */
  #last = PRESET;
  #seen = NOTHING;
  /** The database and its index, open for a look after each event. */
  readonly #heads = new Map<string, number>();
  /** What a power cut leaves, where nothing is written through `node:fs`. */
  #kept: Kept;

  constructor(disk: Disk, inode: Inode, place: string) {
    this.#disk = disk;
    this.#inode = inode;
    this.#place = place;
    this.#seen = this.#committed();
    this.#closeHeads();
    this.#kept = { ...this.#contents(), committed: this.#seen };
  }

  /** The first bytes of the file with that ending, with zeros where it has less; null: there is none. */
  #head(end: '' | '-shm'): Buffer | null {
    const fd = attempt(() => getOrCreate(this.#heads, end, () => openSync(this.#place + end, 'r')));
    if (fd === undefined) return null;
    const bytes = Buffer.alloc(HEAD);
    readSync(fd, bytes, 0, HEAD, 0);
    return bytes;
  }

  /** Another file may take its place. */
  #closeHeads(): void {
    for (const fd of this.#heads.values()) closeSync(fd);
    this.#heads.clear();
  }

  #contents(): Omit<Kept, 'committed'> {
    const [database = EMPTY, journal = EMPTY, log = EMPTY] = ['', '-journal', '-wal'].map((end) => contents(this.#place + end));
    return { database, journal, log };
  }

  #put({ database, journal, log }: Omit<Kept, 'committed'>): void {
    for (const [end, data] of [
      ['-journal', journal],
      ['-wal', log],
      ['-shm', EMPTY],
    ] as const)
      put(this.#place + end, data);
    put(this.#place, database);
  }

  opened(connection: Connection, place: string): void {
    this.#closeHeads();
    this.#place = place;
    if (this.#connections.size === 0) this.#disk.processes.add(() => this.#die());
    this.#connections.set(connection, asked(connection) ?? PRESET);
    this.#disk.natives.add(this);
  }

  /** The program closes it. */
  close(connection: Connection): void {
    this.settle();
    this.#last = asked(connection) ?? this.#last;
    this.#closeHeads();
    connection.close();
    this.#connections.delete(connection);
    // The last one empties the log into the database.
    this.settle();
    if (this.#connections.size > 0) return;
    this.#closeHeads();
    this.#disk.natives.delete(this);
  }

  /** Its process is dead: what it left in the files stays as it is. */
  #die(): void {
    this.#closeHeads();
    const left = this.#contents();
    for (const connection of this.#connections.keys()) connection.close();
    this.#put(left);
    this.#connections.clear();
    this.#disk.natives.delete(this);
  }

  restore(place: string): void {
    this.#place = place;
    this.#put(this.#kept);
    this.#seen = this.#kept.committed;
  }

  /** Settings of the connection that committed. If several did, the least careful ones. */
  #ofWriter(): Settings {
    const all = [...this.#connections].map(([connection, before]) => {
      const now = asked(connection);
      if (now !== null) this.#connections.set(connection, now);
      return { ...(now ?? before), wrote: now?.version === before.version };
    });
    const writers = all.filter(({ wrote }) => wrote);
    return (writers.length > 0 ? writers : all).sort((a, b) => a.synchronous - b.synchronous)[0] ?? this.#last;
  }

  #committed(): Committed {
    const header = this.#head('') ?? Buffer.alloc(HEAD);
    const inLog = header[18] === WAL_MODE;
    const database = { ...NOTHING, inLog, changes: header.readUInt32BE(24) };
    if (!inLog) {
      // The next log gets a new index.
      if (this.#heads.has('-shm')) this.#closeHeads();
      return database;
    }
    const index = this.#head('-shm');
    // After a kill nobody has looked at the log yet.
    if (index === null) return contents(`${this.#place}-wal`).length === 0 ? database : this.#seen;
    // The index is in the order of bytes of this machine.
    const [frames = 0] = new Uint32Array(index.buffer, index.byteOffset + 16, 1);
    const [moved = 0] = new Uint32Array(index.buffer, index.byteOffset + 96, 1);
    return frames === 0 ? database : { ...database, log: index.toString('hex', 32, 40), frames, moved };
  }

  settle(): void {
    const before = this.#seen;
    const now = this.#committed();
    if (Object.entries(now).every(([name, value]) => Reflect.get(before, name) === value)) return;
    this.#seen = now;
    const { synchronous, journal } = this.#ofWriter();
    if (this.#disk.full > 0) refuse('a program', 'SQLite on a full disk', 'leave out the fault disk-full');
    if (synchronous < NORMAL) return;
    if (now.inLog) this.#keepLog(before, now, synchronous >= FULL);
    else {
      const old = this.#kept;
      this.#keep({ ...this.#contents(), committed: now });
      // The end of the journal is the commit. Until it lasts, a power cut brings the journal back, and that undoes the commit.
      const lasts = journal === 'delete' ? synchronous >= EXTRA : journal !== 'truncate' || synchronous >= FULL;
      if (!lasts)
        this.#disk.changed(() => {
          this.#kept = old;
        });
    }
  }

  #keepLog(before: Committed, now: Committed, eachCommit: boolean): void {
    const { committed, database } = this.#kept;
    const isSame = now.log === committed.log;
    const isNew = now.log !== before.log;
    const isCommit = eachCommit && now.frames > 0 && (isNew || now.frames !== before.frames);
    // What moves into the database is forced to the disk before and after.
    if (!isCommit && !isNew && now.moved <= before.moved) return;
    const frames = isCommit ? now.frames : Math.max(now.moved, isSame ? committed.frames : 0);
    const isUnmoved = isSame && now.moved === committed.moved && now.changes === committed.changes;
    const log = contents(`${this.#place}-wal`);
    const length = frames === 0 ? 0 : LOG_HEADER + frames * (FRAME_HEADER + log.readUInt32BE(8));
    this.#keep({
      database: isUnmoved ? database : contents(this.#place),
      journal: EMPTY,
      log: log.subarray(0, length),
      committed: frames === 0 ? { ...now, log: '', frames: 0, moved: 0 } : { ...now, frames },
    });
  }

  #keep(kept: Kept): void {
    this.#kept = kept;
    // An fsync makes all names last, here or elsewhere on the disk.
    this.#disk.sync(this.#inode)();
  }
}
