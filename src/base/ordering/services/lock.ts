/** Locks with fencing tokens: each holder gets a larger number, with which alone the lock can be released. */
import { done, numberOf, type Procedures } from './service.ts';

const TOKENS = 'tokens';
const holder = (key: unknown): string => `lock-${String(key)}`;

export const lock: Procedures = {
  reads: {},
  changes: {
    acquire(store, { key }) {
      if (store.get(holder(key)) !== null) return ['fail', 'HELD'];
      const token = numberOf(store.get(TOKENS)) + 1;
      store.put(TOKENS, token);
      store.put(holder(key), token);
      return ['ok', token];
    },
    release(store, { key, value = null }) {
      if (value === null || store.get(holder(key)) !== value) return ['fail', 'NOT_HELD'];
      store.put(holder(key), null);
      return done;
    },
  },
};
