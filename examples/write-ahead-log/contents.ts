/** The contents of the store after replaying the log, up to any of its entries. */
import type { Event, Fold } from 'lightcone/events';

export type Written = Event<'Written', { readonly key: string; readonly value: string }>;

export const contents: Fold<{ [key: string]: string }, Written> = {
  initial: () => ({}),
  evolve: (before, { data }) => ({ ...before, [data.key]: data.value }),
};

export default contents;
