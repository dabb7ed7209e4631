/** Verifies the contents of a base backup against its manifest, in one pass over its files. */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { onDisk } from '../../saved-files.ts';
import { readBackup } from './backup-files.ts';
import { BadCopy } from './bad-copy.ts';
import { checksumOf, type ListedFile, MANIFEST, parseManifest, type WalRange } from './manifest.ts';
import type { Sink, Visit } from './tar.ts';
import { WalCheck, type WalSizes, walFileName } from './wal-check.ts';

export interface VerifiedBackup {
  /** The cluster's system identifier, as SQL shows it. */
  readonly cluster: string;
  /** The timeline and the position at which the backup ends. */
  readonly timeline: number;
  readonly end: number;
  readonly wal: Pick<WalCheck, 'tail' | 'createsTablespace'>;
  /** Its size when it is unpacked. */
  readonly bytes: number;
  /** The oids of the databases that have unlogged tables or sequences. */
  readonly unloggedIn: readonly string[];
}

/** `--write-recovery-conf` changes these after the server has listed them. The WAL has checksums of its own. */
const UNLISTED = /^(postgresql\.auto\.conf|standby\.signal|recovery\.signal|pg_wal\/.*)$/;
/** Of an unlogged relation, a backup has only the empty file that replaces it after a crash. */
const INIT_FORK = /(?<=\/)\d+(?=\/\d+_init$)/;
const CONTROL = 'global/pg_control';

function checking(path: string, listed: ListedFile, seen: (bytes: Buffer) => void): Sink {
  const checksum = checksumOf(listed.algorithm);
  return {
    write(bytes) {
      checksum.update(bytes);
      seen(bytes);
    },
    end() {
      if (checksum.digest().toString('hex') !== listed.checksum) throw new BadCopy(`${path} does not match its checksum`);
    },
  };
}

/** The first file of a timeline begins with a copy of its parent's, so a segment is read from the newest timeline in it. */
function walCheckOf(ranges: readonly WalRange[], sizes: WalSizes): WalCheck {
  const [first, last] = [ranges[0], ranges.at(-1)] as [WalRange, WalRange];
  const segmentOf = (position: number): number => Math.floor(position / sizes.segmentBytes);
  return new WalCheck(sizes, first.start, last.end, (position) =>
    walFileName((ranges.findLast(({ start }) => segmentOf(start) <= segmentOf(position)) ?? first).timeline, position, sizes),
  );
}

/** `tick` is called often, and may throw. Throws BadCopy and LC_FILE. */
export async function verifyBackup(folder: string, sizes: WalSizes, tick: () => void): Promise<VerifiedBackup> {
  const manifest = join(folder, MANIFEST);
  if (!existsSync(manifest)) throw new BadCopy(`it has no ${MANIFEST}`);
  const { files, ranges } = parseManifest(onDisk(manifest, () => readFileSync(manifest)));
  const paths = [...files.keys()];
  if (paths.some((path) => path.includes('/INCREMENTAL.'))) throw new BadCopy('it is an incremental backup');
  const unseen = new Set([CONTROL, ...paths.filter((path) => !UNLISTED.test(path))]);
  const wal = walCheckOf(ranges, sizes);
  const control: Buffer[] = [];
  let bytes = 0;
  const visit: Visit = ({ path, kind, size }) => {
    bytes += size;
    if (kind !== 'file') return null;
    if (UNLISTED.test(path)) return wal.file(path.replace('pg_wal/', ''), size);
    const listed = files.get(path);
    if (listed === undefined) throw new BadCopy(`${path} is not in its manifest`);
    if (listed.size !== size) throw new BadCopy(`${path} has ${size} bytes instead of ${listed.size}`);
    unseen.delete(path);
    return checking(path, listed, (part) => path === CONTROL && control.push(part));
  };
  await readBackup(folder, visit, tick);
  const [missing] = unseen;
  if (missing !== undefined) throw new BadCopy(`${missing} is missing`);
  wal.finish();
  const { timeline, end } = ranges.at(-1) as WalRange;
  const unloggedIn = [...new Set(paths.flatMap((path) => INIT_FORK.exec(path)?.[0] ?? []))];
  return { cluster: String(Buffer.concat(control).readBigInt64LE()), timeline, end, wal, bytes, unloggedIn };
}
