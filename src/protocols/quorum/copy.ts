/** The values of one key as plain data, for messages and records: dotted version vectors (`clocks`). */
import { Siblings, type VersionVector } from '../../base/clocks/index.ts';
import { type Schema, schema, type Value } from '../../base/core/index.ts';

/** `deleted`: a tombstone. */
export interface Item {
  readonly value: Value;
  readonly deleted: boolean;
}

/** The writes through one actor, ascending by actor. */
interface Writes {
  readonly actor: string;
  readonly count: number;
  readonly values: readonly Item[];
}

export interface Copy {
  /** The number of servers that keep the key. It only grows. 0: nothing was written. */
  readonly copies: number;
  readonly writes: readonly Writes[];
}

export const noCopy: Copy = { copies: 0, writes: [] };

/** What a client read, and sends back with its next write. */
export type Context = readonly (readonly [actor: string, count: number])[];

const item = schema.struct<Item>({ value: schema.value, deleted: schema.bool });
export const copySchema: Schema<Copy> = schema.struct<Copy>({
  copies: schema.uint,
  writes: schema.list(schema.struct<Writes>({ actor: schema.text, count: schema.uint, values: schema.list(item) })),
});

const siblingsOf = ({ writes }: Copy): Siblings<Item> => new Siblings(new Map(writes.map(({ actor, ...events }) => [actor, events])));

const copyOf = (siblings: Siblings<Item>, copies: number): Copy => ({
  copies,
  writes: [...siblings.events].map(([actor, events]) => ({ actor, ...events })).sort((a, b) => (a.actor < b.actor ? -1 : 1)),
});

export const merge = (a: Copy, b: Copy): Copy => copyOf(siblingsOf(a).merge(siblingsOf(b)), Math.max(a.copies, b.copies));

export const written = (copy: Copy, actor: string, context: Context, written: Item, copies: number): Copy =>
  copyOf(siblingsOf(copy).write(actor, new Map(context) satisfies VersionVector, written), Math.max(copy.copies, copies));

export const contextOf = ({ writes }: Copy): Context => writes.map(({ actor, count }) => [actor, count]);

/** Copies with equal digests are equal: the values of an actor are its last ones. */
export const digestOf = ({ copies, writes }: Copy): string =>
  writes.reduce((digest, { actor, count, values }) => `${digest} ${actor}:${count}-${values.length}`, `${copies}`);

const itemsOf = ({ writes }: Copy): readonly Item[] => writes.flatMap(({ values }) => values);

export const valuesOf = (copy: Copy): readonly Value[] =>
  itemsOf(copy)
    .filter(({ deleted }) => !deleted)
    .map(({ value }) => value);

/** Only tombstones are left. */
export const isDeleted = (copy: Copy): boolean => itemsOf(copy).every(({ deleted }) => deleted);
