/** A store in PostgreSQL as it is at one moment, for an export or a check. It needs no right to write, and works on a standby. */
import { LightconeError } from '../../base/core/index.ts';
import type { View } from './capabilities.ts';
import { FORMAT, PENDING, RECORDED_COUNT, RESTORE_POINT, readFormat } from './postgres-schema.ts';
import { PostgresPool, type PostgresSession } from './postgres-session.ts';
import { PostgresReader } from './postgres-statements.ts';
import { damaged } from './stored-row.ts';

export interface Snapshot {
  readonly session: PostgresSession;
  /** Compares the number of events that were read with the number that the store has recorded. */
  describeMissing(count: number): Promise<string | null>;
  close(): Promise<void>;
}

/** On a connection of its own: its reader may use the store meanwhile, or never finish. */
export async function openSnapshot(url: string): Promise<Snapshot> {
  const pool = new PostgresPool(url, 1);
  const { session, release } = await pool.checkOut();
  const close = async (): Promise<void> => {
    await session.rollback();
    release();
    await pool.close();
  };
  const describeMissing = async (count: number): Promise<string | null> => {
    const [[recorded] = []] = await session.query(
      `SELECT (${RECORDED_COUNT}) + (SELECT count(*) FROM lightcone.events WHERE tx = ${PENDING})`,
    );
    return count < Number(recorded) ? `${Number(recorded) - count} of ${recorded} events are missing` : null;
  };
  try {
    await session.query('BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY');
    return { session, describeMissing, close };
  } catch (error) {
    await close();
    throw error;
  }
}

/** Format 1 puts the events that it appends after a restore before the older ones. */
export async function describeDisorder(session: PostgresSession): Promise<string | null> {
  if ((await readFormat(session)) === FORMAT) return null;
  const [[lastBefore] = []] = await session.queryWithoutTimeout(RESTORE_POINT);
  if (lastBefore == null) return null;
  return `the events after position ${lastBefore} were appended after a restore and are out of order: open the store once with openEventStore, which repairs it`;
}

export async function openView(url: string): Promise<View> {
  const { session, describeMissing, close } = await openSnapshot(url);
  try {
    const disorder = await describeDisorder(session);
    if (disorder !== null) throw new LightconeError('LC_STORE', `in ${session.name}, ${disorder}`);
  } catch (error) {
    await close();
    throw error;
  }
  const checkComplete = async (count: number): Promise<void> => {
    const problem = await describeMissing(count);
    if (problem !== null) throw damaged(session.name, problem);
  };
  return Object.assign(new PostgresReader(session), { checkComplete, close });
}
