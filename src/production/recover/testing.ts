/** For tests: the verification of a base backup, on its own. */
export { verifyBackup } from './postgres/copy/verify-backup.ts';
export { defectOfRdb } from './redis/rdb.ts';
