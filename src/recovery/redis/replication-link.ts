/** Poses as a replica, to get a part of a server's backlog or a copy of all its data (replication.c). */
import { ServerError } from '../step.ts';
import { Link } from './link.ts';
import type { Server } from './server.ts';

const MARK_BYTES = 40;
const CAPABILITIES = ['REPLCONF', 'capa', 'eof', 'capa', 'psync2'];

/** The backlog does not reach back that far, or is of another history. */
export class NotInBacklog extends Error {}

/** The bytes of the history `id` after the offset `from`, up to the offset `to`. Throws NotInBacklog and ServerError. */
export async function* backlog(server: Server, id: string, from: number, to: number): AsyncGenerator<Buffer> {
  if (from === to) return;
  // A PSYNC that cannot be served makes the server fork for a full copy.
  const { repl_backlog_active: isActive, repl_backlog_first_byte_offset: first, master_replid, master_replid2 } = await server.info();
  if (isActive !== '1' || Number(first) > from + 1 || (id !== master_replid && id !== master_replid2)) throw new NotInBacklog();
  const link = await Link.open(server);
  try {
    await link.ask(CAPABILITIES);
    if (!(await link.ask(['PSYNC', id, String(from + 1)])).startsWith('+CONTINUE')) throw new NotInBacklog();
    yield* link.bytes(to - from);
  } finally {
    link.close();
  }
}

/** Passes on a snapshot in Redis' own format, and returns the history and offset that it shows. `waiting` may throw. */
export async function fullCopy(
  server: Server,
  take: (piece: Buffer) => void,
  waiting: () => void,
): Promise<readonly [id: string, offset: number]> {
  const link = await Link.open(server);
  try {
    await link.ask(CAPABILITIES);
    const [, id = '', offset] = (await link.ask(['PSYNC', '?', '-1'], waiting)).split(' ');
    const header = await link.line(waiting);
    if (/^\$\d+$/.test(header)) {
      for await (const piece of link.bytes(Number(header.slice(1)))) take(piece);
      return [id, Number(offset)];
    }
    if (!header.startsWith('$EOF:')) throw new ServerError(server.node, 'NO_COPY', 'it could not make a snapshot: see its log');
    // Without a file, the size is not known before, and a mark ends the snapshot. Nothing follows it until a replica acknowledges.
    for (let held: Buffer = Buffer.alloc(0); held.toString('latin1') !== header.slice(5); ) {
      const bytes = Buffer.concat([held, await link.piece()]);
      held = bytes.subarray(Math.max(0, bytes.length - MARK_BYTES));
      take(bytes.subarray(0, bytes.length - held.length));
    }
    return [id, Number(offset)];
  } finally {
    link.close();
  }
}
