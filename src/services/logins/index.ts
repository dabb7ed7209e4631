/** The login handshakes of the databases, without a transport. */
export { MONGODB_INTERNAL_DATABASES, type MongodbAccount, MongodbLogin, rewriteHello } from './mongodb.ts';
export { BAD_ROLE, findLoginAnswer, type LoginAnswer, parseFirstMessage, redirectStartup, SSL_REQUEST, type Startup } from './postgres.ts';
export { RedisLogin } from './redis.ts';
export { type ScramSecrets, secretsOfPasswords } from './scram-server.ts';
