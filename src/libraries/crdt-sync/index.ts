export type { Connects } from './connects.ts';
export { answerExchange, exchange } from './exchange.ts';
export { exchangeOverHttp, type HttpOptions } from './http.ts';
export { indexedDbStorage } from './indexed-db.ts';
export { type AnyData, type SavedOptions, SavedReplica, type Storage } from './saved-replica.ts';
export { type KeepOptions, keepReplicating, replicateOver, type SocketLike } from './web-socket.ts';
