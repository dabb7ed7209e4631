export { type BroadcastConfig, broadcastTimers, CausalBroadcast } from './broadcast.ts';
export {
  broadcastMessages,
  broadcastRecords,
  type CausalMessage,
  type Changes,
  type Item,
  storeMessages,
  storeRecords,
  type Write,
} from './message.ts';
export { type CausalConfig, type CausalNode, CausalOrder, type Learnt } from './order.ts';
export { type Guarantee, guarantees, neededBy, type Session, type SessionToken, sessionOf } from './session.ts';
export { CausalStore, type StoreConfig, storeTimers } from './store.ts';
export { covers, next, type Vector } from './vector.ts';
