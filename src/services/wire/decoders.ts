/** Chooses the decoder of a connection by the port of its server. */
import type { Decoder } from './exchange.ts';
import { HttpDecoder } from './http-decoder.ts';
import { MongodbDecoder } from './mongodb/decoder.ts';
import { MONGODB_PORT } from './mongodb/in-words.ts';
import { MysqlDecoder } from './mysql/decoder.ts';
import { MYSQL_PORT } from './mysql/in-words.ts';
import { PostgresDecoder } from './postgres/decoder.ts';
import { POSTGRES_PORT } from './postgres/in-words.ts';
import { RedisDecoder } from './redis/decoder.ts';
import { REDIS_PORT, SENTINEL_PORT } from './redis/in-words.ts';

const DECODERS: { readonly [port: number]: new () => Decoder } = {
  [POSTGRES_PORT]: PostgresDecoder,
  [REDIS_PORT]: RedisDecoder,
  [SENTINEL_PORT]: RedisDecoder,
  [MYSQL_PORT]: MysqlDecoder,
  [MONGODB_PORT]: MongodbDecoder,
};

/** A port that belongs to no database gets the decoder of HTTP. */
export function createDecoder(port: number): Decoder {
  return new (DECODERS[port] ?? HttpDecoder)();
}
