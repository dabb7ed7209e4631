/** What nodes tell each other, and what they keep in their journals. */
import { type Schema, schema, type Value } from '../../base/core/index.ts';
import type { Vector } from './vector.ts';

/** The first item of a node has the number 1. */
export interface Item {
  /** The node that made it: its place among all nodes, from 0. */
  readonly origin: number;
  readonly number: number;
  readonly value: Value;
}

/** Items that take effect together. A node that has everything up to `since` has everything up to `upTo` with them. */
export interface Changes<T extends Item> {
  readonly since: Vector;
  readonly upTo: Vector;
  readonly items: readonly T[];
}

export type CausalMessage<T extends Item> =
  | { readonly type: 'changes'; readonly changes: Changes<T> }
  /** What the sender has on disk. A receiver that has more sends it. */
  | { readonly type: 'have'; readonly have: Vector };

/** A write of the store. */
export interface Write extends Item {
  readonly key: string;
  /** The write with the highest stamp wins. No two have the same. */
  readonly stamp: number;
}

const vector: Schema<Vector> = schema.list(schema.uint);
const numbered = { origin: schema.uint, number: schema.uint, value: schema.value };

const changesOf = <T extends Item>(item: Schema<T>): Schema<Changes<T>> =>
  schema.struct<Changes<T>>({ since: vector, upTo: vector, items: schema.list(item) });

const messagesOf = <T extends Item>(item: Schema<T>, about: (item: T) => string): Schema<CausalMessage<T>> => ({
  ...schema.union<CausalMessage<T>>({
    changes: schema.struct({ changes: changesOf(item) }),
    have: schema.struct({ have: vector }),
  }),
  render(message) {
    if (message.type === 'have') return `have ${message.have.join(' ')}`;
    const { since, items } = message.changes;
    return `${items.map(about).join(', ') || 'nothing'} after ${since.join(' ')}`;
  },
});

const item: Schema<Item> = schema.struct<Item>(numbered);
const write: Schema<Write> = schema.struct<Write>({ ...numbered, key: schema.text, stamp: schema.uint });

export const broadcastMessages: Schema<CausalMessage<Item>> = messagesOf(item, ({ value }) => schema.value.render(value));
export const broadcastRecords: Schema<Changes<Item>> = changesOf(item);
export const storeMessages: Schema<CausalMessage<Write>> = messagesOf(write, ({ key, value }) => `${key} := ${schema.value.render(value)}`);
export const storeRecords: Schema<Changes<Write>> = changesOf(write);
