/** The store's server: in the caller's process, or as processes of its own. */
export { ClusterFolder } from './cluster-folder.ts';
export { DEFAULT_QUOTA_BYTES, HEAP_PER_QUOTA, type ServerConfig, type TlsFiles } from './config.ts';
export { type MemberEvent, MemberProcess, memberArguments } from './member-processes.ts';
export { backUpFolder } from './offline-backup.ts';
export { type RunningStore, type StartStoreOptions, settingLimits, startStore } from './start-store.ts';
