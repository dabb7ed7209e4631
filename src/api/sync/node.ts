/** The entry point `lightcone/sync/node`. */
export {
  acceptWebSocket,
  answerHttp,
  exchangeInFolder,
  fileStorage,
  type NatsLink,
  type NatsOptions,
  replicateOverNats,
  type ServerOptions,
} from '../../libraries/crdt-sync/node.ts';
