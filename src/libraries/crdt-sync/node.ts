/** `lightcone/sync/node`: the storage and transports that need Node.js. */
export type { ServerOptions } from './access.ts';
export { fileStorage } from './file-storage.ts';
export { exchangeInFolder } from './folder.ts';
export { answerHttp } from './http-server.ts';
export { type NatsLink, type NatsOptions, replicateOverNats } from './nats.ts';
export { acceptWebSocket } from './web-socket-server.ts';
