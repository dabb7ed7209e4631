/**
 * A bank that stores events, and no balances. Two tellers run `handle` at the same time, and share nothing but one event log.
 *
 * Book deposits, withdrawals and transfers. Refuse a command if, and only if, it would overdraw an account. A customer who gets no
 * answer sends the command again with the same `id`, and it must be booked once. Give the balance at any past time.
 * A transfer may go to the account that it comes from.
 *
 * Grade it: npx lightcone simulate ./lightcone/bank.ts
 */
import { bankExercise } from 'lightcone/exercises';

/** Add the events and fields that you need, as plain data. */
type Event = { type: 'Deposited'; account: string; amount: number };

export default bankExercise<Event>({
  // A command is { id, type: 'deposit' | 'withdraw', account, amount } or { id, type: 'transfer', from, to, amount }.
  // Read `yield*` as `await`:
  //   const history = yield* log.read();
  //   const isAppended = yield* log.append(events, expectedLength); // the length is optional
  // The balance now is this.balance(history, account, Infinity).
  *handle(command, log) {
    // Start here: this bank only takes money.
    if (command.type !== 'deposit') return 'refused';
    yield* log.append([{ type: 'Deposited', account: command.account, amount: command.amount }]);
    return 'done';
  },

  // `history` is a list of { atMs, event }, oldest first.
  balance(history, account, _atMs) {
    return history.reduce((sum, { event }) => sum + (event.account === account ? event.amount : 0), 0);
  },
});
