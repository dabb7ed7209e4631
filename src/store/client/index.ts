/** The client of the store. It speaks etcd's API. */
export { StoreAdmin } from './admin.ts';
export type { Config, ConfigOptions } from './config.ts';
export type { LeadOptions, LockOptions } from './coordinator.ts';
export type { CopyReport } from './copy.ts';
export type { Bytes, Entry } from './entry.ts';
export type { Lease } from './lease.ts';
export type { Lock } from './lock.ts';
export { DEFAULT_ENDPOINTS, type StoreOptions } from './options.ts';
export type { ReadOptions, ReadResult } from './reader.ts';
export type { StandardSchema } from './schema.ts';
export { connectStore, type Store, type WatchOptions, type WriteResult } from './store.ts';
export type { Condition, Operation, Transaction } from './transaction.ts';
export type { Change } from './watch.ts';
