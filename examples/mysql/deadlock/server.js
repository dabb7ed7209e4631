/**
 * A deadlock that is not handled. InnoDB rolls its victim's whole transaction back, so a statement that is simply sent again runs
 * alone, and without what came before it.
 */
import { FIXED, serve } from '../../serve.js';
import { transaction } from '../db.js';

/** A repeated attempt can be the victim of another deadlock. */
async function onDeadlockAgain(work) {
  for (;;) {
    try {
      return await work();
    } catch (error) {
      if (error.code !== 'ER_LOCK_DEADLOCK') throw error;
    }
  }
}

const once = (work) => work();
// The fix: repeat the transaction, and not the statement.
const [aroundTransaction, aroundStatement] = FIXED ? [onDeadlockAgain, once] : [once, onDeadlockAgain];

async function move(tx, from) {
  await aroundStatement(() => tx.execute('UPDATE accounts SET balance = balance - 1 WHERE id = ?', [from]));
  await aroundStatement(() => tx.execute('UPDATE accounts SET balance = balance + 1 WHERE id = ?', [1 - from]));
}

serve({ transfer: (from) => aroundTransaction(() => transaction((tx) => move(tx, from))) });
