/** Reads a server's WAL files over its SQL connection, from `pg_wal` or else from its archive. */
import { hex8, walFileName } from '../copy/wal-check.ts';
import type { Server } from '../server.ts';
import { isRefusal, type Session } from '../session.ts';
import { positionOf } from '../sql-text.ts';
import { RESTORED_FOLDER, WalArchive } from './wal-archive.ts';
import { UnreadableWal, type WalLayout, type WalReader } from './wal-records.ts';

const CHUNK_BYTES = 1 << 19;
const NO_PRIVILEGE = '42501';

const LAYOUT = `SELECT current_setting('server_version_num')::int AS version, current_setting('wal_block_size')::int AS "pageBytes",
  (SELECT setting::bigint FROM pg_settings WHERE name = 'wal_segment_size') AS "segmentBytes"`;

async function fileBytes(session: Session, name: string, offset: number, length: number): Promise<Buffer | null> {
  const text = await session
    .value('SELECT pg_read_binary_file($1, $2, $3, true)', [`pg_wal/${name}`, offset, length])
    .catch((error: unknown) => {
      const grant = 'GRANT EXECUTE ON FUNCTION pg_read_binary_file(text, bigint, bigint, boolean)';
      throw isRefusal(error) && error.reason === NO_PRIVILEGE ? new UnreadableWal(`this user may not read it (${grant})`) : error;
    });
  return text === null ? null : Buffer.from(text.slice(2), 'hex');
}

async function archivedFile(session: Session, archive: WalArchive, name: string): Promise<Buffer> {
  const bytes = await archive.read(session, name);
  if (bytes !== null) return bytes;
  throw new UnreadableWal(`the file ${name} was recycled, and is neither in a readable archive folder nor in ${RESTORED_FOLDER}`);
}

async function timelineHistory(session: Session, { segmentBytes }: WalLayout, timeline: number): Promise<string> {
  if (timeline === 1) return '';
  const name = `${hex8(timeline)}.history`;
  return String((await fileBytes(session, name, 0, CHUNK_BYTES)) ?? (await archivedFile(session, new WalArchive(segmentBytes), name)));
}

export class WalFiles {
  readonly layout: WalLayout;
  /** The end of the newest segment that only the archive had. */
  archivedUntil = 0;
  readonly #archive: WalArchive;
  readonly #server: Server;
  /** The server's timelines, oldest first. */
  readonly #timelines: readonly { readonly id: number; readonly endsAt: number }[];

  private constructor(server: Server, layout: WalLayout, timelines: readonly { readonly id: number; readonly endsAt: number }[]) {
    this.#server = server;
    this.layout = layout;
    this.#archive = new WalArchive(layout.segmentBytes);
    this.#timelines = timelines;
  }

  /** Throws UnreadableWal. */
  static open(server: Server, timeline: number): Promise<WalFiles> {
    return server.use(async (session) => {
      const [layout] = await session.objects<WalLayout>(LAYOUT);
      const history = await timelineHistory(session, layout as WalLayout, timeline);
      const earlier = [...history.matchAll(/^\s*(\d+)\s+(\w+\/\w+)/gm)].map(([, id, lsn = '']) => ({
        id: Number(id),
        endsAt: positionOf(lsn),
      }));
      return new WalFiles(server, layout as WalLayout, [...earlier, { id: timeline, endsAt: Number.POSITIVE_INFINITY }]);
    });
  }

  /** The first file of a timeline begins with a copy of its parent's, so a segment is read from the newest timeline in it. */
  async #bytes(session: Session, from: number, length: number): Promise<Buffer> {
    const { segmentBytes } = this.layout;
    const segment = Math.floor(from / segmentBytes);
    const timeline = this.#timelines.find(({ endsAt }) => endsAt >= (segment + 1) * segmentBytes)?.id ?? 0;
    const name = walFileName(timeline, from, this.layout);
    const offset = from % segmentBytes;
    const bytes = await fileBytes(session, name, offset, length);
    if (bytes !== null) return bytes;
    const archived = await archivedFile(session, this.#archive, name);
    this.archivedUntil = Math.max(this.archivedUntil, (segment + 1) * segmentBytes);
    return archived.subarray(offset, offset + length);
  }

  wasPromotedAt(position: number): boolean {
    return this.#timelines.some(({ endsAt }) => endsAt === position);
  }

  /** The last bytes before a position, without page headers. Two servers that share their history up to it have the same. */
  bytesBefore(position: number): Promise<Buffer> {
    const { pageBytes, segmentBytes } = this.layout;
    const page = Math.floor((position - 1) / pageBytes) * pageBytes;
    const from = Math.min(position, page + (page % segmentBytes === 0 ? 40 : 24));
    return this.#server.use((session) => this.#bytes(session, from, position - from));
  }

  /** The start of the first segment from `from` on that the server still has, or else `last`. */
  oldestKept(from: number, last: number): Promise<number> {
    return this.#server.use(async (session) => {
      for (let start = from; start < last; start += this.layout.segmentBytes) {
        const header = await this.#bytes(session, start, 16).catch((error: unknown) =>
          error instanceof UnreadableWal ? null : Promise.reject(error),
        );
        if (header?.length === 16 && Number(header.readBigUInt64LE(8)) === start) return start;
      }
      return last;
    });
  }

  /** Feeds the reader up to `end`. Throws UnreadableWal. */
  feed(reader: WalReader, end: number, progress: (leftBytes: number) => void): Promise<void> {
    const { pageBytes, segmentBytes } = this.layout;
    return this.#server.use(async (session) => {
      while (reader.position < end) {
        progress(end - reader.position);
        const start = reader.position - (reader.position % pageBytes);
        const length = Math.min(CHUNK_BYTES, segmentBytes - (start % segmentBytes), Math.ceil((end - start) / pageBytes) * pageBytes);
        const pages = await this.#bytes(session, start, length);
        if (pages.length < length) throw new UnreadableWal('a file is too short');
        reader.read(pages, start, end);
      }
    });
  }
}
