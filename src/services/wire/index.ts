/** Statements and calls as typed data, and the decoders of each protocol. */
export { statementsOfSql, verbOfSql, whyCommitCannotWait } from './autocommit.ts';
export { createDecoder } from './decoders.ts';
export { type Effect, effectsOf, isReadingCall, isSafeMethod } from './effects.ts';
export {
  type Access,
  type ColumnWrite,
  type Decoder,
  type Exchange,
  hasFoundNothing,
  isRedisScript,
  oneLine,
  type Row,
  wholeAccess,
} from './exchange.ts';
export { HttpDecoder } from './http-decoder.ts';
export { asUtf8, HttpMessage, HttpReader, readHttpMessage, SEND_MAIL } from './http-reader.ts';
export { bodyInWords, GRPC, requestLineOf, requestOfCall } from './http2/call-words.ts';
export { beginsWithPreface, CallReader, type Http2Call } from './http2/calls.ts';
export { ConnectionWords, framesInWords } from './http2/frame-words.ts';
export {
  contentOf,
  DEFAULT_MAX_FRAME_SIZE,
  ErrorCode,
  encodeData,
  encodeFrame,
  encodeGoaway,
  encodeHeadersFrames,
  encodePing,
  encodePushPromise,
  encodeReset,
  encodeSettings,
  encodeSettingsAck,
  encodeWindowUpdate,
  Flag,
  type Frame,
  type FrameHeader,
  FrameReader,
  FrameType,
  type Goaway,
  hasFlag,
  matchesPreface,
  PREFACE,
  readGoaway,
  readPromisedId,
  readResetCode,
  readSettings,
  readWindowIncrement,
  type Setting,
} from './http2/frames.ts';
export { type GrpcStatus, grpcStatusInError, grpcStatusOf, statusOfCode } from './http2/grpc-status.ts';
export { DEFAULT_TABLE_SIZE, encodeHeaders, HeaderDecoder, type HeaderField, HpackError, sizeOfField } from './http2/hpack.ts';
export { decodeProtobuf, type ProtobufValue } from './http2/protobuf.ts';
export { MessageSplitter } from './message-splitter.ts';
export { MongodbDecoder, type MongodbExchange } from './mongodb/decoder.ts';
export { documentsIn, errorInReply, foundIn, MONGODB_PORT, mongodbInWords } from './mongodb/in-words.ts';
export {
  type Document,
  encodeCommand,
  isDocument,
  MongodbMessages,
  mongodbSplitter,
  timestampOf,
  timestampValue,
  withOwnTypes,
} from './mongodb/messages.ts';
export { Oplog, type OpTime } from './mongodb/oplog.ts';
export { MongodbRequests } from './mongodb/requests.ts';
export { MysqlDecoder } from './mysql/decoder.ts';
export { decodeWithBinaryStrings, inStandardSql, PLAIN_COMMENT, QUOTED } from './mysql/dialect.ts';
export {
  type Challenge,
  capabilities,
  challengeIn,
  changeCapabilities,
  createPlainResponse,
  encodeResponse,
  FIXED_RESPONSE_BYTES,
  type HandshakeResponse,
  NATIVE_PASSWORD,
  PROTOCOL_VERSION,
  parseResponse,
} from './mysql/handshake.ts';
export { MYSQL_PORT, mysqlInWords } from './mysql/in-words.ts';
export { describeMariadbChanges, inMariadbSyntax, knowsMysqlCollations, translateCommand } from './mysql/mariadb-syntax.ts';
export { commands, encodePacket, errorIn, Fields, marks, mysqlSplitter, Packets, sqlIn } from './mysql/packets.ts';
export { LATEST_STATEMENT, MysqlRequests } from './mysql/requests.ts';
export { readSqlite } from './mysql/statement-reader.ts';
export { PostgresDecoder } from './postgres/decoder.ts';
export { POSTGRES_PORT, postgresInWords } from './postgres/in-words.ts';
export {
  errorField,
  fatal,
  lengthOfPostgresMessage,
  type Message,
  message as postgresMessage,
  messagesIn,
  PostgresMessages,
  query,
  startup,
  textsIn,
  VERSION,
} from './postgres/messages.ts';
export { PostgresRequests } from './postgres/requests.ts';
export { readPostgres } from './postgres/statement-reader.ts';
export { valuesAt } from './postgres/values.ts';
export { lengthOfRedisValue, RedisDecoder } from './redis/decoder.ts';
export { REDIS_PORT, redisInWords, SENTINEL_PORT } from './redis/in-words.ts';
export { redisRequests } from './redis/requests.ts';
export {
  asFormerly,
  type HostRequest,
  HttpRequests,
  MAIL,
  type RequestKind,
  type RequestReader,
  requestKinds,
  type ServiceRequest,
} from './requests.ts';
export { accessesOf } from './sql-access.ts';
export { type Condition, outlineOf, type SqlName, type SqlOutline, shapeOfSql } from './sql-outline.ts';
export { requestOfSql } from './sql-requests.ts';
export { splitStatements, type Token, tokensOf, valueInWords, withClause } from './sql-text.ts';
export { SqliteDecoder } from './sqlite/decoder.ts';
export { readSqliteMessage, SQLITE_PORT } from './sqlite/messages.ts';
export { patternOfPath, withoutValues, withoutValuesInNames } from './values.ts';
export { webSocketInWords } from './web-socket.ts';
