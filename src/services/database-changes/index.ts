/** What a run has changed in each database, and how to put it back. */
export {
  type Change,
  type Contents,
  type ContentsOptions,
  type Json,
  type JsonObject,
  MOST_CHANGES,
  SLOW_ROW_MS,
  SLOW_STATEMENT_MS,
} from './contents.ts';
export { type ExtrapolatedTable, type Extrapolation, extrapolate, moveOn } from './extrapolation.ts';
export { queryMongodb } from './mongodb/ask.ts';
export { openMongodbStore } from './mongodb/contents.ts';
export { decode as decodeExactly, RawConnection } from './mongodb/raw-connection.ts';
export { BINLOG_SETTINGS } from './mysql/change-log.ts';
export { openMysqlStore } from './mysql/contents.ts';
export type { ConnectMysql } from './mysql/own-session.ts';
export { SYSTEM_DATABASE } from './mysql/schema.ts';
export { openPostgresStore, openPostgresStores } from './postgres/contents.ts';
export { type MovableStore, openRealStore } from './real-store.ts';
export { queryRedis } from './redis/ask.ts';
export { openRedisStore } from './redis/contents.ts';
export { READ_KEYS } from './redis/key-reader.ts';
export { nodeConnection, openSqlite, type SqlConnection } from './sqlite/connection.ts';
export { type Dump, deltasBetween, NO_DATABASE, readDump, VIEW_NAMES } from './sqlite/dump.ts';
export { type SqliteDoubts, SqliteFileStore } from './sqlite/file-store.ts';
export { type SqliteWrite, writeSqliteFile } from './sqlite/file-writer.ts';
export { statementsToAdvance, statementsToRestore, writeUnnoticed } from './sqlite/writes.ts';
export { DATE, stepValue } from './step-value.ts';
export {
  CannotCompare,
  changesOf,
  checkChangeCount,
  checkSize,
  chunksOf,
  exactNumber,
  heldOpen,
  joinStores,
  parseExactJson,
  type RowDelta,
  retryWhileBusy,
  type SqlSession,
  type Store,
  TooManyChanges,
} from './store.ts';
export type { StoredObject } from './stored-code.ts';
