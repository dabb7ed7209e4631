/** How PostgreSQL behaves under concurrent calls ("Concurrency Control" in its manual). */
import type { StoreRules } from '../rules.ts';
import { isQuery, verbsOf, whyVerbsCannotWait } from '../sql/control.ts';
import { sqlOf } from '../sql/text.ts';
import { readPostgres } from './protocol/statement-reader.ts';

export const rules: StoreRules = {
  model: 'tables',
  takesSnapshot: isQuery,
  missesRowsAddedWhileWaiting: true,
  countsMatchedRows: true,
  referencesLockOnlyKeys: true,
  versionColumns: ['xmin', 'xmax', 'ctid'],
  contentionCodes: ['40001', '55P03', '57014'],
  serializationCodes: ['40001'],
  conflictOf({ isSerializable, readsSnapshot, isPlainInsert }) {
    if (isSerializable) return 'commit';
    return readsSnapshot && !isPlainInsert ? 'before' : null;
  },
  whyCommitCannotWait(step) {
    const [sql] = sqlOf(step);
    const verbs = verbsOf(sql);
    const reason = whyVerbsCannotWait(verbs, 'select insert update delete merge with do call execute set notify');
    if (reason !== null) return reason;
    if (readPostgres(sql).length !== verbs.length) return 'its statements could not be told apart';
    return step.commitsEarly ? 'it commits by itself' : null;
  },
};
