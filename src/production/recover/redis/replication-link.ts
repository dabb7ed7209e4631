/** Poses as a replica, to get a part of a server's backlog or a copy of all its data (replication.c). */
import { ServerError } from '../step.ts';
import { Link } from './link.ts';
import type { Fields, Server } from './server.ts';

const MARK_BYTES = 40;
const CAPABILITIES = ['REPLCONF', 'capa', 'eof', 'capa', 'psync2'];

/** The backlog does not reach back that far, or is of another history. */
export class NotInBacklog extends Error {}

/** Whether a server can send the history `id` from this offset on. An earlier history can be entered only before its end. */
export function isInBacklog(info: Fields, id: string | null, from: number): boolean {
  const end =
    id === info.master_replid ? Number(info.master_repl_offset) : id === info.master_replid2 ? Number(info.second_repl_offset) - 1 : -1;
  return info.repl_backlog_active === '1' && Number(info.repl_backlog_first_byte_offset) <= from + 1 && from <= end;
}

/** The bytes of the history `id` after the offset `from`, up to the offset `to`. Throws NotInBacklog and ServerError. */
export async function* backlog(server: Server, id: string, from: number, to: number): AsyncGenerator<Buffer> {
  if (from === to) return;
  // A PSYNC that cannot be served makes the server fork for a full copy.
  if (!isInBacklog(await server.info(), id, from)) throw new NotInBacklog();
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
  // For a replica that names no version, Valkey 9 writes an old format, which cannot hold the deadlines of hash fields.
  const version = /^\d+\.\d+\.\d+/.exec((await server.info()).valkey_version ?? '')?.[0];
  return await Link.use(server, async (link) => {
    await link.ask(CAPABILITIES);
    if (version !== undefined && Number.parseInt(version, 10) >= 8) await link.ask(['REPLCONF', 'version', version]);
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
  });
}
