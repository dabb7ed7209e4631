/**
 * A set, a queue, a counter and a source of identifiers. Sets and queues have a key for each element, so that an addition
 * copies nothing. They keep the number of the next element, and a queue that of its first one.
 */
import type { Value } from '../../core/index.ts';
import { done, expectForm, numberOf, type Procedures, type Store } from './service.ts';

const NEXT = 'next';
const FIRST = 'first';
const numberAt = (store: Pick<Store, 'get'>, key: string): number => numberOf(store.get(key));
const item = (number: number): string => `item-${number}`;

function add(store: Store, value: Value): void {
  const number = numberAt(store, NEXT);
  store.put(item(number), value);
  store.put(NEXT, number + 1);
}

export const set: Procedures = {
  reads: {
    read(store) {
      const length = numberAt(store, NEXT);
      // Each element has a key. A larger number was written by something else, and could exhaust the memory.
      expectForm(length <= (store.size ?? length));
      return ['ok', Array.from({ length }, (_, number) => store.get(item(number)))];
    },
  },
  changes: {
    add(store, { value = null }) {
      add(store, value);
      return done;
    },
  },
};

export const queue: Procedures = {
  reads: {},
  changes: {
    enqueue(store, { value = null }) {
      add(store, value);
      return done;
    },
    /** Null: it is empty. */
    dequeue(store) {
      const first = numberAt(store, FIRST);
      if (first >= numberAt(store, NEXT)) return ['ok', null];
      store.put(FIRST, first + 1);
      return ['ok', store.get(item(first))];
    },
  },
};

const increase = (store: Store, by: number): number => {
  const sum = numberAt(store, NEXT) + by;
  store.put(NEXT, sum);
  return sum;
};

export const counter: Procedures = {
  reads: { read: (store) => ['ok', numberAt(store, NEXT)] },
  changes: {
    increment(store, { value }) {
      increase(store, numberOf(value ?? 1));
      return done;
    },
  },
};

export const identifiers: Procedures = { reads: {}, changes: { generate: (store) => ['ok', increase(store, 1)] } };
