/** The client of the store. It speaks etcd's API. */
export { StoreAdmin } from './admin.ts';
export type { Config } from './config.ts';
export type { CopyReport } from './copy.ts';
export type { Entry } from './entry.ts';
export type { Lease } from './lease.ts';
export type { Lock } from './lock.ts';
export { DEFAULT_ENDPOINTS, type StoreOptions } from './options.ts';
export type { ReadOptions } from './reader.ts';
export type { StandardSchema } from './schema.ts';
export { connectStore, type Store } from './store.ts';
export type { Condition } from './transaction.ts';
export type { Change } from './watch.ts';
