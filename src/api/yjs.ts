/** The entry point `lightcone/yjs`. */
export { SharedDocument, type SharedOptions, SharedText } from '../sync/yjs.ts';
