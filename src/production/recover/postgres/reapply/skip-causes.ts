/** The cause under which the headline counts a skipped group. Saved files and the SQL procedures carry only the reason's text. */
import type { SkipCause } from '../../saved-recovery.ts';

export const SHARED_NUMBER = 'a row contains a number that both sides gave out';
export const DELETED_BY_WINNER = 'the winner may have created and deleted the same row';
export const RENAMED_BY_WINNER = 'the winner may have created the same row and changed its unique value';
export const SAME_ENTITY = 'the winner may have changed the same entity since the fork, in';
export const CHANGES_CATALOG = 'it also changed the schema, roles or large objects';
export const AFTER_MIGRATION = 'it may need a migration, or a change of the schema, roles or large objects, which is held back';
export const NEEDS_ELSEWHERE = 'it needs a transaction of another group or database, which was not put back';
export const UNACKNOWLEDGED = 'its commit may never have been acknowledged';

const CONFLICT = /both sides|one side locked|the winner|violates|refers to a row/;

export function causeOf(reason: string): SkipCause {
  if (reason.startsWith('it needs ') || reason === AFTER_MIGRATION) return 'dependent';
  if (reason.includes(SHARED_NUMBER)) return 'shared-number';
  if (reason.includes(DELETED_BY_WINNER) || reason.includes(RENAMED_BY_WINNER)) return 'deleted-by-winner';
  if (reason.includes(UNACKNOWLEDGED)) return 'unacknowledged';
  return CONFLICT.test(reason) ? 'conflict' : 'unverifiable';
}
