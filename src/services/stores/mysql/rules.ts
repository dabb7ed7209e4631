/** How InnoDB behaves under concurrent calls, in MySQL and MariaDB ("InnoDB Locking and Transaction Model" in MySQL's manual). */
import type { StoreRules } from '../rules.ts';
import { verbsOf, whyVerbsCannotWait } from '../sql/control.ts';
import { sqlOf } from '../sql/text.ts';

export const rules: StoreRules = {
  model: 'tables',
  takesSnapshot: ({ beginsWith, kind, accesses }) => beginsWith === 'snapshot' || (kind === 'read' && accesses.length > 0),
  writesReadCurrentRows: true,
  locksGaps: true,
  countsUpsertedRowsTwice: true,
  hasSlowCounters: true,
  contentionCodes: ['1020', '1205', '1969', '3024', '3572'],
  serializationCodes: ['1020'],
  // Any write may be the victim of a deadlock.
  conflictOf: () => 'before',
  whyCommitCannotWait(step, steps) {
    const verbs = verbsOf(sqlOf(step)[0]);
    // One transaction around them would hide writes that other sessions really see.
    if (verbs.length > 1 || verbs[0] === 'call') return 'MySQL commits the statements within it by itself';
    const reason = whyVerbsCannotWait(verbs, 'select insert update delete replace with do');
    if (reason !== null) return reason;
    if (step.commitsEarly) return 'it uses a table without transactions, such as MyISAM';
    return steps.some(({ readsRowCount }) => readsRowCount) ? 'a delayed commit would reset ROW_COUNT()' : null;
  },
};
