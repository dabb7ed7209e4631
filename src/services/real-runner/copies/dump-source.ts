/** A dump that the user has made: SQL, an archive of pg_dump, or an archive of mongodump. Each may be compressed with gzip. */

import { existsSync, readFileSync, statSync } from 'node:fs';
import { basename, join, resolve } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { groupBy } from '../../../base/core/index.ts';
import { fileError } from '../../../base/node/input-file.ts';
import { runTool } from '../../../clusters/adapters/index.ts';
import { MOST_SQL_BYTES } from '../../definition/index.ts';
import { ARCHIVE_MAGIC, decodeArchive, encodeArchiveBlock, encodeArchiveHead } from './mongodb-archive.ts';
import { comparePostgresVersion, findPostgresTool, runPostgresTool } from './postgres-dump.ts';
import type { CopySource, Dumped, DumpTarget } from './source.ts';

const GZIP_MAGIC = Buffer.of(0x1f, 0x8b);
/** For a dump that does not name its database. */
const USUAL_NAME = 'app';
const HEAD_LENGTH = 100_000;
const NO_SETTINGS = 'A dump has no settings of its server. If your isolation level is not the default, set it in `servers`.';
/** The first and the last comment of pg_dump and of mysqldump. */
const FRAMES = [
  [/^-- PostgreSQL database dump\r?$/m, /dump complete/],
  [/^-- (MySQL|MariaDB) dump /m, /^-- Dump completed/m],
] as const;

/** What `pg_dump --clean` puts before the first object. It fails in an empty database. */
const CLEANING = /(?<=^SET row_security = off;\n\n)((DROP|ALTER) .*;\n)+/m;
const CHOICE_OF_DATABASE = /^(USE `.*`;|\\connect .*)$/gm;

const beginsWith = (bytes: Buffer, magic: Buffer): boolean => bytes.subarray(0, magic.length).equals(magic);

/** One character for each byte. Without its zeros, UTF-16 reads as ASCII does. */
const roughTextOf = (bytes: Buffer): string => bytes.toString('latin1').replaceAll('\0', '');

function describePostgres(head: string): Dumped {
  const version = /^-- Dumped from database version (\S+)/m.exec(head)?.[1];
  const extensions = Array.from(head.matchAll(/^CREATE EXTENSION (?:IF NOT EXISTS )?"?([\w-]+)/gm), ([, name = '']) => name);
  return { extensions, notes: [...(version === undefined ? [] : comparePostgresVersion(version)), NO_SETTINGS] };
}

function archiveOfPostgres(path: string): CopySource {
  const dump = async (target: DumpTarget): Promise<Dumped> => {
    let head = '';
    const write = (piece: string | Buffer): void => {
      if (head.length < HEAD_LENGTH) head += piece;
      target.write(piece);
    };
    await runPostgresTool(findPostgresTool('pg_restore'), ['--file=-', resolve(path)], {}, { ...target, write });
    return describePostgres(head);
  };
  const name = /dbname: (.+)/.exec(runTool(findPostgresTool('pg_restore'), ['--list', resolve(path)], { maxBuffer: MOST_SQL_BYTES }))?.[1];
  return { kind: 'postgres', name: name ?? USUAL_NAME, place: { path }, dump };
}

function archiveOfMongodb(path: string, bytes: Buffer): readonly CopySource[] {
  const collections = decodeArchive(bytes).filter(
    ({ db, collection }) => !/^(config|local|)$/.test(db) && !/^(system\.|\$)/.test(collection),
  );
  if (collections.length === 0) throw new Error('it has no collections');
  return Array.from(
    groupBy(collections, ({ db }) => db),
    ([name, own]): CopySource => {
      const dump = async ({ write }: DumpTarget): Promise<Dumped> => {
        write(encodeArchiveHead(own));
        for (const each of own) write(Buffer.concat([encodeArchiveBlock(each, each.documents), encodeArchiveBlock(each)]));
        return { notes: [] };
      };
      return { kind: 'mongodb', name, place: { path }, dump };
    },
  );
}

/** Lets a dump load into an empty server. A dump of a single database also loads under any name. Line numbers are kept. */
function withoutServer(sql: string): string {
  const blank = (text: string): string => text.replace(/[^\n]/g, '');
  const portable = sql.replace(/^SET @@GLOBAL\.GTID_PURGED=[^;]*;/gm, blank).replace(CLEANING, blank);
  if (new Set(portable.match(CHOICE_OF_DATABASE)).size !== 1) return portable;
  const forCurrent = (_: string, rest: string): string =>
    `DO $do$ BEGIN EXECUTE format('ALTER DATABASE %I ', current_database()) || $rest$${rest}$rest$; END $do$;`;
  return portable
    .replace(CHOICE_OF_DATABASE, '')
    .replace(/^CREATE DATABASE .*`( \/\*!40100 .*;)$/m, 'ALTER DATABASE$1')
    .replace(/^ALTER DATABASE \S+ (SET .*);$/gm, forCurrent)
    .replace(/^(\/\*!40000 )?(CREATE|DROP|COMMENT ON|(GRANT|REVOKE) [A-Z,]+ ON) DATABASE .*;$|^ALTER DATABASE \S+ OWNER .*;$/gm, '');
}

function sqlSource(path: string, bytes: Buffer): CopySource {
  const [head, tail] = [roughTextOf(bytes.subarray(0, HEAD_LENGTH)), roughTextOf(bytes.subarray(-1000))];
  const [sign] = /PostgreSQL|pg_catalog|FROM stdin|\bjsonb\b|MySQL|MariaDB|\/\*!\d|ENGINE ?=|AUTO_INCREMENT|TABLE `/i.exec(head) ?? [];
  if (sign === undefined)
    throw new Error('it is no dump of PostgreSQL, MySQL or MongoDB; for a schema that you have written, use --migrate');
  if (FRAMES.some(([first, last]) => first.test(head) && !last.test(tail))) throw new Error('its end is missing; make the dump again');
  const kind = /^(postgres|pg_|from|json)/i.test(sign) ? 'postgres' : 'mysql';
  const name =
    /^(?:-- Host: .*Database:|USE|CREATE DATABASE)(?: \/\*.*?\*\/| IF NOT EXISTS)? ["`]?([\w-]+)/m.exec(head)?.[1] ??
    /^[a-z]\w*/i.exec(basename(path))?.[0] ??
    USUAL_NAME;
  const dump = async ({ write }: DumpTarget): Promise<Dumped> => {
    const dumped = kind === 'postgres' ? describePostgres(head) : { notes: [NO_SETTINGS] };
    write(Buffer.from(withoutServer(bytes.toString('latin1')), 'latin1'));
    return dumped;
  };
  return { kind, name, place: { path }, dump };
}

/** One source for each database of an archive of MongoDB, and otherwise one. Throws LC_FILE. */
export function sourcesOfDump(path: string): readonly CopySource[] {
  try {
    if (existsSync(join(path, 'toc.dat'))) return [archiveOfPostgres(path)];
    const stats = statSync(path);
    if (!stats.isFile()) throw new Error('it is no file; for MongoDB, use `mongodump --archive=FILE`');
    if (stats.size > MOST_SQL_BYTES) throw new Error(`it exceeds ${MOST_SQL_BYTES >> 20} MB; leave out the rows of its largest tables`);
    const stored = readFileSync(path);
    if (/^(PGDMP|toc\.dat)/.test(stored.toString('latin1', 0, 7))) return [archiveOfPostgres(path)];
    const bytes = beginsWith(stored, GZIP_MAGIC) ? gunzipSync(stored, { maxOutputLength: MOST_SQL_BYTES }) : stored;
    return beginsWith(bytes, ARCHIVE_MAGIC) ? archiveOfMongodb(path, bytes) : [sqlSource(path, bytes)];
  } catch (error) {
    throw fileError(path, `cannot be used with --from: ${(error as Error).message}`);
  }
}
