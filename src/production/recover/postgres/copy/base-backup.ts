/**
 * Takes a base backup as `pg_basebackup --format=tar --wal-method=fetch` does (PostgreSQL's manual, "Streaming Replication Protocol").
 * Up to version 14, each archive and the manifest are a COPY of their own. From 15 on they share one, whose messages begin with a type.
 */
import { closeSync, fsyncSync, openSync, renameSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { syncDirectorySync } from '../../../../base/node/write-atomically-sync.ts';
import { FileWriter, makeFolder, OWNER_ONLY, onDisk } from '../../saved-files.ts';
import { ServerError, type StepContext } from '../../step.ts';
import type { CopyListener, Session } from '../session.ts';
import { MANIFEST } from './manifest.ts';

/** A page with a wrong checksum is copied like any other. The copy has its own WAL, so it does not wait for the archive. */
const COMMAND = `BASE_BACKUP (LABEL 'lightcone recover', CHECKPOINT 'fast', WAL, WAIT false, TABLESPACE_MAP, VERIFY_CHECKSUMS false,
  MANIFEST 'yes', MANIFEST_CHECKSUMS 'SHA256')`;
const COMMAND_BEFORE_15 = `BASE_BACKUP LABEL 'lightcone recover' FAST WAL NOWAIT TABLESPACE_MAP NOVERIFY_CHECKSUMS
  MANIFEST 'yes' MANIFEST_CHECKSUMS 'SHA256'`;
const END_OF_TAR = Buffer.alloc(1024);

/** Writes the files of a folder one after the other. */
class Output {
  #bytes = 0;
  readonly #folder: string;
  #file: { readonly path: string; readonly fd: number; readonly writer: FileWriter } | null = null;

  constructor(folder: string) {
    this.#folder = folder;
  }

  get megabytes(): number {
    return Math.floor(this.#bytes / 2 ** 20);
  }

  begin(name: string): void {
    this.end();
    const path = join(this.#folder, name);
    const fd = onDisk(path, () => openSync(path, 'wx', OWNER_ONLY));
    this.#file = { path, fd, writer: new FileWriter(path, fd) };
  }

  write(bytes: Buffer): void {
    this.#file?.writer.write(bytes);
    this.#bytes += bytes.length;
  }

  end(): void {
    const file = this.#file;
    if (file === null) return;
    file.writer.flush();
    onDisk(file.path, () => fsyncSync(file.fd));
    this.close();
  }

  close(): void {
    if (this.#file !== null) closeSync(this.#file.fd);
    this.#file = null;
  }
}

function oneStream(output: Output, node: string): CopyListener {
  return {
    data(message) {
      const type = message.toString('latin1', 0, 1);
      if (type === 'd') output.write(message.subarray(1));
      else if (type === 'm') output.begin(MANIFEST);
      else if (type === 'n') {
        const name = message.toString('utf8', 1, message.indexOf(0));
        if (!/^(base|\d+)\.tar$/.test(name)) throw new ServerError(node, 'PROTOCOL', `its backup has the unexpected archive ${name}`);
        output.begin(name);
      }
    },
  };
}

/** The archives come in the order of the rows that list the tablespaces, and lack their last two blocks. */
function separateStreams(output: Output): CopyListener {
  const names: string[] = [];
  let begun = 0;
  return {
    row(fields) {
      if (fields.length === 3) names.push(fields[0] === null ? 'base.tar' : `${Number(fields[0])}.tar`);
    },
    begin() {
      if (begun > 0) output.write(END_OF_TAR);
      output.begin(names[begun++] ?? MANIFEST);
    },
    data: (bytes) => output.write(bytes),
  };
}

/** `session` is one for replication. The folder has its name only once it is whole. Throws ServerError, LC_DISK_FULL and LC_FILE. */
export async function takeBaseBackup(context: StepContext, session: Session, folder: string): Promise<void> {
  const partial = `${folder}.partial`;
  const isOld = await session.holds("current_setting('server_version_num')::int < 150000");
  const output = new Output(partial);
  const listener = isOld ? separateStreams(output) : oneStream(output, session.node);
  const data = (bytes: Buffer): void => {
    const before = output.megabytes;
    listener.data(bytes);
    if (output.megabytes > before) context.progress(`copying ${session.node}: ${output.megabytes} MB`);
  };
  try {
    onDisk(partial, () => makeFolder(partial));
    await session.copyOut(isOld ? COMMAND_BEFORE_15 : COMMAND, { ...listener, data }, context.signal);
    output.end();
    onDisk(folder, () => {
      syncDirectorySync(partial);
      renameSync(partial, folder);
      syncDirectorySync(dirname(folder));
    });
  } finally {
    output.close();
    rmSync(partial, { recursive: true, force: true });
  }
}
