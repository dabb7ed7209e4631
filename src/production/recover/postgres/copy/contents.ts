/** The parts of a full copy in the folder of a save, and the file that describes them for `recover open`. */

/** A base backup, as `pg_basebackup` writes it. */
export const BACKUP = 'full-copy';
/** The rows of unlogged tables, in the text format of COPY. */
export const UNLOGGED = 'unlogged';
/** The WAL that a standby has received after the end of its base backup. */
export const LATER_WAL = 'later-wal';
export const CONTENTS = 'full-copy.json';

export interface UnloggedData {
  readonly database: string;
  /** That of the database, and so of the files. */
  readonly encoding: string;
  /** Names are SQL. A file is relative to the folder of the save. */
  readonly tables: readonly { readonly name: string; readonly file: string }[];
  readonly sequences: readonly { readonly name: string; readonly value: string; readonly isCalled: boolean }[];
}

export interface Contents {
  readonly format: 1;
  /** The major version of PostgreSQL. */
  readonly version: number;
  /** The space that a server on this copy needs. */
  readonly bytes: number;
  /** The settings without which its WAL may not replay. */
  readonly limits: { readonly [name: string]: number };
  readonly createsTablespace: boolean;
  readonly unlogged: readonly UnloggedData[];
}
