/** The entry point `lightcone/yjs`. */
export { SharedDocument, type SharedOptions, SharedText } from '../libraries/crdt-sync/yjs.ts';
