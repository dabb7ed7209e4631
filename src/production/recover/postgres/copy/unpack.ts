/** Unpacks a full copy into a scratch folder. Nothing of the original configuration comes along, and no link leads out of the folder. */
import { chownSync, closeSync, existsSync, mkdirSync, openSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { diskError, OWNER_ONLY } from '../../saved-files.ts';
import { readBackup, readFolder } from './backup-files.ts';
import { BACKUP, LATER_WAL, UNLOGGED } from './contents.ts';
import type { Owner } from './local-programs.ts';
import type { Visit } from './tar.ts';

/** `tablespace_map` has the original paths. */
const LEFT_OUT = /^(.*\.conf|(standby|recovery)\.signal|tablespace_map|postmaster\.(pid|opts))$/;
const TABLESPACE = /^pg_tblspc\/(\d+)(?:\/|$)/;

/** The folders of a server on a copy. Only its user can enter them. */
export class UnpackedCopy {
  readonly root: string;
  readonly data: string;
  /** The paths of the init forks. */
  readonly initForks: string[] = [];
  readonly #owner: Owner | null;

  constructor(root: string, owner: Owner | null) {
    this.root = root;
    this.data = join(root, 'data');
    this.#owner = owner;
  }

  #own(path: string): void {
    if (this.#owner !== null) chownSync(path, this.#owner.uid, this.#owner.gid);
  }

  #makeFolder(path: string): void {
    if (existsSync(path)) return;
    this.#makeFolder(dirname(path));
    mkdirSync(path, { mode: 0o700 });
    this.#own(path);
  }

  /** Writes a file of the data folder. */
  write(name: string, text: string): void {
    writeFileSync(join(this.data, name), text, { mode: OWNER_ONLY });
    this.#own(join(this.data, name));
  }

  #linkTablespace(oid: string): void {
    const target = join(this.root, 'tablespaces', oid);
    if (existsSync(target)) return;
    this.#makeFolder(target);
    this.#makeFolder(join(this.data, 'pg_tblspc'));
    symlinkSync(target, join(this.data, 'pg_tblspc', oid), 'junction');
  }

  #into(folder: string, open: Set<number>): Visit {
    return ({ path, kind }) => {
      if (kind === 'other' || LEFT_OUT.test(path)) return null;
      const oid = TABLESPACE.exec(path)?.[1];
      if (oid !== undefined) this.#linkTablespace(oid);
      const target = join(folder, path);
      this.#makeFolder(kind === 'folder' ? target : dirname(target));
      if (kind === 'folder') return null;
      if (/\/\d+_init$/.test(path)) this.initForks.push(target);
      const fd = openSync(target, 'w', OWNER_ONLY);
      open.add(fd);
      this.#own(target);
      return { write: (bytes) => writeFileSync(fd, bytes), end: () => open.delete(fd) && closeSync(fd) };
    };
  }

  /** `save` is the folder of a save. `tick` is called often, and may throw. Throws BadCopy, LC_DISK_FULL and LC_FILE. */
  async unpack(save: string, tick: () => void): Promise<void> {
    const open = new Set<number>();
    try {
      await readBackup(join(save, BACKUP), this.#into(this.data, open), tick);
      await readFolder(join(save, LATER_WAL), this.#into(join(this.data, 'pg_wal'), open), tick);
      await readFolder(join(save, UNLOGGED), this.#into(join(this.root, UNLOGGED), open), tick);
      this.#makeFolder(join(this.data, 'pg_wal', 'archive_status'));
    } catch (error) {
      throw diskError(error, this.root);
    } finally {
      for (const fd of open) closeSync(fd);
    }
  }
}
