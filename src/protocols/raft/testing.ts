/** Exports for the cases in test/protocols/raft-paper. */
export { makeEntry } from './message.ts';
