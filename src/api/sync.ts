/** The entry point `lightcone/sync`. */
export {
  type AnyData,
  answerExchange,
  type Connects,
  exchange,
  exchangeOverHttp,
  type HttpOptions,
  indexedDbStorage,
  type KeepOptions,
  keepReplicating,
  replicateOver,
  type SavedOptions,
  SavedReplica,
  type SocketLike,
  type Storage,
} from '../libraries/crdt-sync/index.ts';
