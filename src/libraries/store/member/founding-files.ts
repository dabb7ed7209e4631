/** The two files by which machines found a cluster together: a folder's ticket, and what the founders have agreed on. */
import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { Reader, Writer } from '../../../base/core/index.ts';
import { writeAtomically } from '../../../base/node/write-atomically.ts';
import { crc32, readWholeFile } from '../../real-time-host/index.ts';
import type { FolderFiles, MemberFolder } from './folder.ts';
import { IDENTITY_FILE } from './identity.ts';
import { type Founding, foundingSchema } from './inquiry.ts';
import { KEEP_FOLDER, unusableFolder } from './options.ts';
import { FIRST_INDEX, SNAPSHOTS } from './storage.ts';

const TICKET_FILE = 'ticket';
const FOUNDING_FILE = 'founding';

/** `usesTickets`: a log without a ticket is then no unfinished start, and its folder must not pass for an empty one. */
export async function holdsMember({ dir, files }: MemberFolder, usesTickets: boolean): Promise<boolean> {
  const names = await files.list(dir);
  if (names.includes(IDENTITY_FILE)) return true;
  // An unfinished start leaves only the first snapshot. A new member would delete a later one, which may be all that is left.
  const snapshots = names.includes(SNAPSHOTS) ? await files.list(join(dir, SNAPSHOTS)) : [];
  const hasRun = snapshots.some((name) => Number.parseInt(name, 10) > FIRST_INDEX);
  if (hasRun || (usesTickets && names.includes('log') && !names.includes(TICKET_FILE)))
    throw unusableFolder(dir, `${join(dir, IDENTITY_FILE)} is missing; ${KEEP_FOLDER}`);
  return false;
}

export const dropTicket = ({ dir, files }: MemberFolder): Promise<void> => files.remove(join(dir, TICKET_FILE));

/** The same at each start until the folder has a member. A copy of the folder has another. */
export async function ticketOf({ dir, files }: MemberFolder): Promise<string> {
  const path = join(dir, TICKET_FILE);
  if (!(await files.list(dir)).includes(TICKET_FILE))
    await writeAtomically(files, path, (file) => file.write(Buffer.from(randomBytes(8).toString('hex')), 0));
  return `${await readWholeFile(files, path)}-${crc32(Buffer.from(await files.identity(path))).toString(16)}`;
}

export function writeFounding({ dir, files }: MemberFolder, founding: Founding): Promise<void> {
  const w = new Writer();
  foundingSchema.write(w, founding);
  return writeAtomically(files, join(dir, FOUNDING_FILE), (file) => file.write(w.take(), 0));
}

export async function readFounding({ dir, files }: FolderFiles): Promise<Founding | undefined> {
  try {
    return foundingSchema.read(new Reader(await readWholeFile(files, join(dir, FOUNDING_FILE))));
  } catch {
    // Without it, a founder that is late joins as a new member.
    return undefined;
  }
}
