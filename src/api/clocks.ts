/** The entry point `lightcone/clocks`. */
export {
  compactVector,
  compareTimestamps,
  compareVectors,
  HybridClock,
  type HybridClockOptions,
  LamportClock,
  mergeVectors,
  nextVector,
  type Order,
  type SiblingEvents,
  Siblings,
  stableVector,
  type Timestamp,
  timestampBytes,
  timestampFrom,
  type VersionVector,
} from '../base/clocks/index.ts';
