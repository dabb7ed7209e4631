/** The SQLite database of a service with one instance. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';

const db = new DatabaseSync(join(process.env.DATA_DIR, 'service.db'));
db.exec('PRAGMA journal_mode = WAL');

/** Returns the rows of a statement. */
export const sql = (text, values = []) => db.prepare(text).all(...values);

/** `work` must be synchronous. */
export function transaction(work) {
  db.exec('BEGIN IMMEDIATE');
  try {
    const result = work();
    db.exec('COMMIT');
    return result;
  } catch (error) {
    db.exec('ROLLBACK');
    throw error;
  }
}

/** Runs the file on a new database. */
export function migrate(file) {
  if (sql('PRAGMA user_version')[0].user_version > 0) return;
  transaction(() => db.exec(`${readFileSync(file, 'utf8')}; PRAGMA user_version = 1`));
}
