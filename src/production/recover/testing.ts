/** For tests: the parts of a recovery that are tested on their own. */
export { verifyBackup } from './postgres/copy/verify-backup.ts';
export { ColumnSurvey, confirmNumbered } from './postgres/numbers/numbered-columns.ts';
export { SAME_ENTITY } from './postgres/reapply/skip-causes.ts';
export { Session } from './postgres/session.ts';
export { type Table, tablesOf } from './postgres/tables.ts';
export { defectOfRdb } from './redis/rdb.ts';
