/** What the processes of `npm run soak -- events` do with events: some are answered by another event, and all are counted. */
import type { Event, EventStore, ProjectionDefinition } from '../../src/libraries/event-store/index.ts';

export type Soaked = Event<'Noted' | 'Ordered' | 'Sent', string>;

export const streams: readonly string[] = Array.from({ length: 20 }, (_, i) => `stream-${i}`);

/** For each order one parcel, by a subscription that several processes share. */
export const parcels = (store: EventStore<Soaked>, signal?: AbortSignal): Promise<void> =>
  store.subscribe(
    'parcels',
    async ({ position, stream, data }) => {
      await store.append(`parcels of ${stream}`, [{ type: 'Sent', data }], { id: `parcel-${position}` });
    },
    { filter: { types: ['Ordered'] }, shared: true, ...(signal === undefined ? {} : { signal }) },
  );

export interface Tally {
  /** The version of the last event that was counted. */
  readonly last: number;
  readonly doubled: number;
  readonly skipped: number;
}

export const tally: ProjectionDefinition<Tally, Soaked> = {
  name: 'tally',
  ids: ({ stream }) => [stream],
  evolve: ({ last, doubled, skipped } = { last: 0, doubled: 0, skipped: 0 }, { version }) => ({
    last: version,
    doubled: doubled + Math.max(0, last + 1 - version),
    skipped: skipped + Math.max(0, version - last - 1),
  }),
};
