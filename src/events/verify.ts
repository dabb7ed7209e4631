/** Checks a store event by event: nothing altered or removed since it was written, and every event found by its tags. */
import { LightconeError } from '../core/index.ts';
import { setUp } from './postgres.ts';
import { PostgresSession } from './postgres-session.ts';
import { SqliteConnection } from './sqlite.ts';
import { checksum, ownChecksum, type StoredRow } from './stored-row.ts';

const PAGE = 1000;

export interface Verified {
  readonly events: number;
  /** The damage and its place. Null: the store is intact. */
  readonly problem: string | null;
}

/** Notices a version that is missing in a stream. */
class Versions {
  readonly #last = new Map<string, number>();

  problem(stream: string, version: number): string | null {
    const expected = (this.#last.get(stream) ?? 0) + 1;
    this.#last.set(stream, version);
    return version === expected ? null : `${stream} has no event ${expected}`;
  }
}

const altered = (position: number, type: string, stream: string): string =>
  `the event at position ${position} (${type} in ${stream}) was altered`;

/** Checks a store in a file. `progress` may throw to stop. */
export function verifyFile(path: string, progress: (events: number) => void = () => {}): Verified {
  const connection = new SqliteConnection(path, Date.now);
  const versions = new Versions();
  let [position, sum] = [0, 0];
  try {
    for (let page = connection.rows(position, PAGE); page.length > 0; page = connection.rows(position, PAGE)) {
      for (const stored of page) {
        const row = stored.slice(0, -1) as unknown as StoredRow;
        const [at, stream, version, type] = row;
        sum = checksum(row, sum);
        if (at !== position + 1) return { events: position, problem: `the event at position ${position + 1} is missing` };
        const problem = sum === stored.at(-1) ? versions.problem(stream, version) : altered(at, type, stream);
        if (problem !== null) return { events: position, problem };
        position = at;
      }
      progress(position);
    }
    return { events: position, problem: connection.structure() };
  } finally {
    connection.close();
  }
}

/** A session in a database that has an event store: none is created. */
async function storeIn(address: string): Promise<PostgresSession> {
  const check = async (session: PostgresSession): Promise<void> => {
    const [known] = await session.query(`SELECT to_regclass('lightcone.documents'), current_database()`);
    if (known?.[0] == null) throw new LightconeError('LC_STORE', `the database ${known?.[1]} has no event store`);
    await setUp(session);
  };
  const session = new PostgresSession(address, check, () => {});
  try {
    await session.open();
    return session;
  } catch (error) {
    await session.close();
    throw error;
  }
}

/** An event without its tag, or a tag without its event. */
async function lostTag(session: PostgresSession): Promise<string | null> {
  const [untagged] = await session.query(`SELECT position FROM events, json_array_elements_text(more->'tags') AS own (tag)
    WHERE NOT EXISTS (SELECT 1 FROM tags WHERE tags.tag = own.tag AND tags.tx = events.tx AND tags.position = events.position) LIMIT 1`);
  if (untagged !== undefined) return `the event at position ${untagged[0]} is not found by its tags`;
  const [stray] = await session.query(`SELECT tags.position, tag FROM tags LEFT JOIN events USING (position) WHERE type IS NULL LIMIT 1`);
  return stray === undefined ? null : `the event at position ${stray[0]} is missing, which had the tag ${stray[1]}`;
}

/**
 * Checks a store in PostgreSQL as it was when the check began; others may go on writing. Unlike in a file, the last events of a
 * stream can be removed unnoticed if they had no tags. `progress` may throw to stop.
 */
export async function verifyDatabase(address: string, progress: (events: number) => void = () => {}): Promise<Verified> {
  const session = await storeIn(address);
  const versions = new Versions();
  let events = 0;
  try {
    await session.query('BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY');
    const page = (after: number): ReturnType<typeof session.query> =>
      session.query(
        'SELECT position, stream, version, type, data, more, checksum FROM events WHERE position > $1 ORDER BY position LIMIT $2',
        ...[after, PAGE],
      );
    for (let rows = await page(0); rows.length > 0; rows = await page(Number(rows.at(-1)?.[0]))) {
      for (const [position, stream, version, type, data, more = null, sum] of rows) {
        const own = ownChecksum(String(stream), Number(version), String(type), String(data), more);
        const problem =
          sum === null || own === Number(sum)
            ? versions.problem(String(stream), Number(version))
            : altered(Number(position), String(type), String(stream));
        if (problem !== null) return { events, problem };
        events++;
      }
      progress(events);
    }
    return { events, problem: await lostTag(session) };
  } finally {
    await session.close();
  }
}
