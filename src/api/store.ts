/** The entry point `lightcone/store`. */
export {
  type Change,
  type Condition,
  type Config,
  connectStore,
  type Entry,
  type Lease,
  type Lock,
  type ReadOptions,
  type Store,
  type StoreOptions,
} from '../libraries/store/client/index.ts';
export { type RunningStore, type StartStoreOptions, startStore } from '../libraries/store/server/index.ts';
