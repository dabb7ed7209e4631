export { Branch, type BranchOptions } from './branch.ts';
export { cursorOf } from './cursor.ts';
export type { Decider, Fold } from './decider.ts';
export type { LostEvent } from './delivered-events.ts';
export type { Engine, Reader, Transaction } from './engine.ts';
export type { Event, Filter, Place, Recorded, Selection, Span } from './event.ts';
export { eventId } from './event-id.ts';
export {
  EventStore,
  type EventStoreOptions,
  type FollowOptions,
  type SubscribeOptions,
} from './event-store.ts';
export type { EventTypes, Lift } from './event-types.ts';
export { toLine } from './export-lines.ts';
export { importEvents } from './import-events.ts';
export type { Merged, MergeRules, Resolution, Stamp } from './merged.ts';
export { describeStore, memoryEventStore, type OpenOptions, openEngine, openEventStore } from './open.ts';
export type { Delivery } from './ownership.ts';
export { parseTime } from './parse-time.ts';
export type { Answer, Projection, ProjectionDefinition } from './projection.ts';
export type { State } from './snapshots.ts';
export { type Verified, verifyDatabase, verifyFile } from './verify.ts';
export type { AppendOptions, HandleOptions } from './writer.ts';
