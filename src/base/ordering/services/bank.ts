/** Accounts, and transfers that leave none below zero. All balances stand under one key, because a reader wants them all. */
import type { Value } from '../../core/index.ts';
import { done, expectForm, numberOf, type Procedures, type Store } from './service.ts';

interface Transfer {
  readonly from: string;
  readonly to: string;
  readonly amount: number;
}

const ACCOUNTS = 'accounts';
type Balances = { readonly [account: string]: Value };

function balances(store: Pick<Store, 'get'>): Balances {
  const all = store.get(ACCOUNTS) ?? {};
  expectForm(typeof all === 'object' && !Array.isArray(all) && !(all instanceof Uint8Array));
  return all as Balances;
}

const balanceOf = (all: Balances, account: string): number => (Object.hasOwn(all, account) ? numberOf(all[account]) : 0);
const isAccount = (name: unknown): boolean => typeof name === 'string' || typeof name === 'number';

export const bank: Procedures = {
  reads: { read: (store) => ['ok', balances(store)] },
  changes: {
    open(store, { key = null, value = null }) {
      expectForm(isAccount(key) && numberOf(value) >= 0);
      store.put(ACCOUNTS, { ...balances(store), [String(key)]: value });
      return done;
    },
    transfer(store, { value }) {
      const { from, to, amount } = value as unknown as Transfer;
      expectForm(isAccount(from) && isAccount(to) && Number.isFinite(amount) && amount >= 0);
      const before = balances(store);
      const left = balanceOf(before, from) - amount;
      if (left < 0) return ['fail', 'INSUFFICIENT'];
      const less = { ...before, [from]: left };
      store.put(ACCOUNTS, { ...less, [to]: balanceOf(less, to) + amount });
      return done;
    },
  },
};
