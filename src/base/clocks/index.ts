export {
  compareTimestamps,
  HybridClock,
  type HybridClockOptions,
  type Timestamp,
  timestampBytes,
  timestampFrom,
} from './hybrid-clock.ts';
export { LamportClock } from './lamport.ts';
export { type SiblingEvents, Siblings } from './siblings.ts';
export { compactVector, compareVectors, mergeVectors, nextVector, type Order, stableVector, type VersionVector } from './version-vector.ts';
