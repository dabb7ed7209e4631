/** Single values under keys: read, write and compare-and-set. */
import { equalValues, type Value } from '../../core/index.ts';
import { type Asked, done, expectForm, type Procedures, type Returned, type Store } from './service.ts';

const read = (store: Pick<Store, 'get'>, { key = null }: Asked): Returned => ['ok', store.get(String(key))];

const write = (store: Store, { key = null, value = null }: Asked): Returned => {
  store.put(String(key), value);
  return done;
};

const cas = (store: Store, { key = null, value }: Asked): Returned => {
  expectForm(Array.isArray(value));
  const [expected = null, next = null] = value as readonly Value[];
  if (!equalValues(store.get(String(key)), expected)) return ['fail'];
  store.put(String(key), next);
  return done;
};

export const registers: Procedures = { reads: { read, get: read }, changes: { write, put: write, cas } };
