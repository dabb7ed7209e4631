/** Checks a store event by event: nothing altered or removed since it was written, and every event found by its tags. */
import { LightconeError } from '../../base/core/index.ts';
import { describeStore } from './open.ts';
import { describeEmptyTable, readFormat } from './postgres-schema.ts';
import type { PostgresSession, Row } from './postgres-session.ts';
import { isIntact as isIntactInDatabase, storedRowOf } from './postgres-statements.ts';
import { describeDisorder, openSnapshot } from './postgres-view.ts';
import { isIntact as isIntactInFile, SqliteConnection } from './sqlite.ts';
import { describeAltered, type StoredRow } from './stored-row.ts';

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

/** In JavaScript, because PostgreSQL's JSON functions fail on a NUL or a lone surrogate anywhere in the metadata. */
function tagsOf([, , , , , , more]: readonly [...StoredRow, ...unknown[]]): readonly string[] {
  const { tags } = JSON.parse(more ?? '{}') as { readonly tags?: unknown };
  return Array.isArray(tags) ? tags : [];
}

const untagged = (position: unknown): string => `the event at position ${position} is not found by its tags`;

/** Checks a store in a file as it was when the check began. `progress` may throw to stop. */
export function verifyFile(path: string, progress: (events: number) => void = () => {}): Verified {
  const connection = new SqliteConnection(describeStore(path), Date.now, { mustExist: true });
  const versions = new Versions();
  let [events, position, sum] = [0, 0, 0];
  let lostTag: string | null = null;
  try {
    connection.beginReading();
    for (let page = connection.rows(position, PAGE); page.length > 0; page = connection.rows(position, PAGE)) {
      for (const row of page) {
        const [at, stream, version] = row;
        // Positions have gaps after an import from PostgreSQL, so a gap is damage only where the chain breaks.
        const broken = at === position + 1 ? describeAltered(row) : `the event at position ${position + 1} is missing`;
        const problem = isIntactInFile(row, sum) ? versions.problem(stream, version) : broken;
        if (problem !== null) return { events, problem };
        if (!tagsOf(row).every((tag) => connection.hasTag(tag, at))) lostTag ??= untagged(at);
        [position, sum] = [at, row[7]];
        events++;
      }
      progress(events);
    }
    return { events, problem: connection.structureProblem() ?? lostTag };
  } finally {
    void connection.close();
  }
}

async function findUntagged(session: PostgresSession, rows: readonly Row[]): Promise<string | null> {
  const wanted = rows.flatMap((row) => tagsOf(storedRowOf(row)).map((tag) => [tag, row[8], row[0]]));
  const [row] = await session.query(
    `SELECT position FROM unnest($1::text[], $2::bigint[], $3::bigint[]) AS own (tag, tx, position) WHERE NOT EXISTS
       (SELECT 1 FROM lightcone.tags WHERE (tags.tag, tags.tx, tags.position) = (own.tag, own.tx, own.position) OFFSET 0) LIMIT 1`,
    ...[0, 1, 2].map((column) => wanted.map((each) => each[column])),
  );
  return row === undefined ? null : untagged(row[0]);
}

async function findStrayTag(session: PostgresSession): Promise<string | null> {
  const [stray] = await session.queryWithoutTimeout(
    'SELECT tags.position, tag FROM lightcone.tags LEFT JOIN lightcone.events USING (position) WHERE type IS NULL LIMIT 1',
  );
  return stray === undefined ? null : `the event at position ${stray[0]} is missing, which had the tag ${stray[1]}`;
}

/** Checks a store in PostgreSQL as it was when the check began; others may go on writing. `progress` may throw to stop. */
export async function verifyDatabase(address: string, progress: (events: number) => void = () => {}): Promise<Verified> {
  const { session, describeMissing, close } = await openSnapshot(address);
  const versions = new Versions();
  let events = 0;
  let lostTag: string | null = null;
  try {
    if ((await readFormat(session)) === 0)
      throw new LightconeError('LC_STORE', `the database ${(await session.query('SELECT current_database()'))[0]?.[0]} has no event store`);
    const page = (after: unknown): Promise<readonly Row[]> =>
      session.query(
        'SELECT position, stream, version, type, time, data, more, checksum, tx FROM lightcone.events WHERE position > $1 ORDER BY position LIMIT $2',
        ...[after, PAGE],
      );
    for (let rows = await page(0); rows.length > 0; rows = await page(rows.at(-1)?.[0])) {
      for (const row of rows) {
        const stored = storedRowOf(row);
        const problem = isIntactInDatabase(stored, row[7]) ? versions.problem(stored[1], stored[2]) : describeAltered(stored);
        if (problem !== null) return { events, problem };
        events++;
      }
      lostTag ??= await findUntagged(session, rows);
      progress(events);
    }
    return {
      events,
      problem:
        lostTag ??
        (await findStrayTag(session)) ??
        (await describeMissing(events)) ??
        (await describeEmptyTable(session)) ??
        (await describeDisorder(session)),
    };
  } finally {
    await close();
  }
}
