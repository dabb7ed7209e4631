/** The store's state machine. It is pure, so the simulator runs the same code as a server. */
export { Command, SnapshotPart } from './formats.ts';
export { contains, type Version } from './key-index.ts';
export { type Keyspace, sizeOf } from './keyspace.ts';
export { continueAt, restorePart, takeSnapshot } from './snapshot.ts';
export { type Answer, type Lease, StoreState } from './store-state.ts';
export { mayPut, validateDelete, validatePut, validateRange, validateTxn } from './validate.ts';
