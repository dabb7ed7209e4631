/** A bank as events: which commands it accepts, and what the accounts hold after any part of its history. Amounts are in cents. */
import type { Decider, Event, Filter } from 'lightcone/events';

export type BankEvent =
  | Event<'Opened', { readonly account: string }>
  /** `payment`: from another bank, and which one. */
  | Event<'Deposited', { readonly account: string; readonly amount: number; readonly payment?: string }>
  /** `to`: for an account of another bank. */
  | Event<'Withdrawn', { readonly account: string; readonly amount: number; readonly to?: string }>
  | Event<'Transferred', { readonly from: string; readonly to: string; readonly amount: number }>;

export type BankCommand =
  | { readonly do: 'open'; readonly account: string }
  | { readonly do: 'deposit'; readonly account: string; readonly amount: number; readonly payment?: string }
  | { readonly do: 'withdraw'; readonly account: string; readonly amount: number; readonly to?: string }
  | { readonly do: 'transfer'; readonly from: string; readonly to: string; readonly amount: number };

export interface Balances {
  [account: string]: number;
}

/** A command that the bank does not accept. */
export class Refused extends Error {}

/** An account may have any name, also that of a property which every object has, such as `constructor`. */
export const find = (balances: Balances, account: string): number | undefined =>
  Object.hasOwn(balances, account) ? balances[account] : undefined;

function balanceOf(balances: Balances, account: string): number {
  const balance = find(balances, account);
  if (balance === undefined) throw new Refused(`there is no account ${account}`);
  return balance;
}

function requireMoney(balances: Balances, account: string, amount: number): void {
  const balance = balanceOf(balances, account);
  if (balance < amount) throw new Refused(`${account} has ${money(balance)}, not ${money(amount)}`);
}

export const money = (cents: number): string => (cents / 100).toFixed(2);

export const bank: Decider<BankCommand, Balances, BankEvent> = {
  initial: () => ({}),

  evolve(balances, { type, data }) {
    const add = (account: string, amount: number): void => {
      const value = (find(balances, account) ?? 0) + amount;
      Object.defineProperty(balances, account, { value, enumerable: true, writable: true, configurable: true });
    };
    if (type === 'Opened') add(data.account, 0);
    if (type === 'Deposited') add(data.account, data.amount);
    if (type === 'Withdrawn') add(data.account, -data.amount);
    if (type === 'Transferred') {
      add(data.from, -data.amount);
      add(data.to, data.amount);
    }
    return balances;
  },

  decide(command, balances) {
    const tags = accountsOf(command);
    if (command.do === 'transfer') {
      const { from, to, amount } = command;
      if (from === to) throw new Refused('a transfer needs two accounts');
      balanceOf(balances, to);
      requireMoney(balances, from, amount);
      return [{ type: 'Transferred', data: { from, to, amount }, tags }];
    }
    const { account } = command;
    if (command.do === 'open') {
      if (find(balances, account) !== undefined) throw new Refused(`${account} has an account already`);
      return [{ type: 'Opened', data: { account }, tags }];
    }
    const { do: what, ...data } = command;
    if (what === 'withdraw') requireMoney(balances, account, data.amount);
    else balanceOf(balances, account);
    return [{ type: what === 'deposit' ? 'Deposited' : 'Withdrawn', data, tags }];
  },
};

export const accountsOf = (command: BankCommand): readonly string[] =>
  command.do === 'transfer' ? [command.from, command.to] : [command.account];

/** The events that a command depends on: all that its accounts took part in. */
export const about = (accounts: readonly string[]): Filter => accounts.map((account) => ({ tags: [account] }));

export default bank;
