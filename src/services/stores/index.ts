/** The database-specific code, with one folder for each kind of database. */

export { describeCall, frameworkOf, type Means } from './frameworks/detection.ts';
export { queryMongodb } from './mongodb/changes/ask.ts';
export { openMongodbStore } from './mongodb/changes/contents.ts';
export { MongodbLogin, rewriteHello } from './mongodb/login.ts';
export { MongodbDecoder, type MongodbExchange } from './mongodb/protocol/decoder.ts';
export { documentsIn, foundIn, MONGODB_PORT, mongodbInWords, REPLICA_SET } from './mongodb/protocol/in-words.ts';
export { type Document, encodeCommand, isDocument, MongodbMessages, timestampOf, timestampValue } from './mongodb/protocol/messages.ts';
export { Oplog, type OpTime } from './mongodb/protocol/oplog.ts';
export { MongodbRequests } from './mongodb/protocol/requests.ts';
export type { ScramSecrets } from './mongodb/scram-server.ts';
export { BINLOG_SETTINGS } from './mysql/changes/change-log.ts';
export { openMysqlStore } from './mysql/changes/contents.ts';
export type { ConnectMysql } from './mysql/changes/own-session.ts';
export { SYSTEM_DATABASE } from './mysql/changes/schema.ts';
export {
  capabilities,
  changeCapabilities,
  encodeResponse,
  FIXED_RESPONSE_BYTES,
  type HandshakeResponse,
  NATIVE_PASSWORD,
  PROTOCOL_VERSION,
  parseResponse,
} from './mysql/protocol/handshake.ts';
export { MYSQL_PORT, mysqlInWords } from './mysql/protocol/in-words.ts';
export { describeMariadbChanges, knowsMysqlCollations, translateCommand } from './mysql/protocol/mariadb-syntax.ts';
export { commands, encodePacket, errorIn, marks, Packets, sqlIn } from './mysql/protocol/packets.ts';
export { MysqlRequests } from './mysql/protocol/requests.ts';
export { openPostgresStores } from './postgres/changes/contents.ts';
export { BAD_ROLE, findLoginAnswer, parseFirstMessage, redirectStartup, type Startup } from './postgres/login.ts';
export { PostgresDecoder } from './postgres/protocol/decoder.ts';
export { POSTGRES_PORT, postgresInWords } from './postgres/protocol/in-words.ts';
export { fatal, type Message, messagesIn, PostgresMessages, query, startup, textsIn, VERSION } from './postgres/protocol/messages.ts';
export { PostgresRequests } from './postgres/protocol/requests.ts';
export { readPostgres } from './postgres/protocol/statement-reader.ts';
export { valuesAt } from './postgres/protocol/values.ts';
export { followPsqlCommands, takeCopyRows } from './postgres/psql.ts';
export { STAND_IN_HAS_NO_LOCKS } from './postgres/remedies.ts';
export { findRabbitmq } from './rabbitmq/server/program.ts';
export { queryRedis } from './redis/changes/ask.ts';
export { openRedisStore } from './redis/changes/contents.ts';
export { READ_KEYS } from './redis/changes/key-reader.ts';
export { RedisLogin } from './redis/login.ts';
export { RedisDecoder } from './redis/protocol/decoder.ts';
export { REDIS_PORT, redisInWords, SENTINEL_PORT } from './redis/protocol/in-words.ts';
export { redisRequests } from './redis/protocol/requests.ts';
export { type BlamedPair, type Migration, objectName, type ServerLocks, type SqlServer, type Suggestion } from './remedies.ts';
export type { Channel, CommitDelay } from './shared/commit-delay.ts';
export { BEHIND_POOLER, cannotCopy, describePlace, invalidUrl, TOO_LARGE, type UrlParts } from './shared/copy.ts';
export type { Framing, Sent } from './shared/framing.ts';
export type { StepGate } from './shared/relay.ts';
export type {
  Admission,
  Command,
  DatabaseServer,
  Endpoint,
  Keeper,
  KeptOptions,
  KeptProcess,
  LoginWatch,
  Original,
  Replica,
  SavedServer,
  ServerPlace,
  ServerQueries,
  ServerSpec,
} from './shared/server.ts';
export { connectTo, ignoreErrors, readMessage } from './shared/streams.ts';
export type { ClientMessage, ServerMessage, Wire } from './shared/wire.ts';
export { accessesOf } from './sql/access.ts';
export { type CodeWords, readCode, readCodeOfStep } from './sql/code.ts';
export { shapeOfSql } from './sql/outline.ts';
export { requestOfSql } from './sql/requests.ts';
export {
  type Dialect,
  findParts,
  isComment,
  lineAt,
  lineBreaksOf,
  MOST_SQL_BYTES,
  maskSql,
  replaceParts,
  type SqlFile,
  unreadable,
  utf16Of,
  withoutBreakpoints,
} from './sql/sql-file.ts';
export { splitStatements, type Token, tokensOf, valueInWords, valuesOfStep, withClause } from './sql/text.ts';
export { nodeConnection, openSqlite, type SqlConnection } from './sqlite/changes/connection.ts';
export { type Dump, deltasBetween, NO_DATABASE, readDump, VIEW_NAMES } from './sqlite/changes/dump.ts';
export { type SqliteDoubts, SqliteFileStore } from './sqlite/changes/file-store.ts';
export { type SqliteWrite, writeSqliteFile } from './sqlite/changes/file-writer.ts';
export { statementsToAdvance, statementsToRestore, writeUnnoticed } from './sqlite/changes/writes.ts';
export { readSqliteMessage, SQLITE_PORT } from './sqlite/protocol/messages.ts';
export { SQLITE, sqliteStep } from './sqlite/simulated-step.ts';
export {
  endsWithMainStatement,
  excerptOfStep,
  hasInnerControl,
  mainStatementOf,
  nameIn,
  outlineOfStep,
  setsIsolationAs,
  shapeOfStep,
  withRowLock,
} from './statements.ts';
export { describeExchanges, type StepContent, StepReader } from './step-reader.ts';
export { DEFAULT_DATABASE, type ReplicaRunner, type ServerStore } from './store.ts';
export {
  cannotBeHeld,
  createDecoder,
  type DatabaseName,
  databaseNames,
  embeddedRunOf,
  hasKeys,
  hasRows,
  isEmbedded,
  isHousekeeping,
  isSqlServer,
  kindAtPort,
  kindNamedIn,
  nounOfStore,
  remediesOf,
  rulesOf,
  type SqlDatabase,
  STORES,
  sqlDatabases,
  takesSql,
  usualPortOf,
} from './table.ts';
