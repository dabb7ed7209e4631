/** The cause under which the headline counts a skipped group. Saved files and the SQL procedures carry only the reason's text. */
import type { SkipCause } from '../../saved-recovery.ts';

export const SHARED_NUMBER = 'a row contains a number that both sides gave out';
export const DELETED_BY_WINNER = 'the winner may have created and deleted the same row';
export const RENAMED_BY_WINNER = 'the winner may have created the same row and changed its unique value';
export const UNACKNOWLEDGED = 'its commit may never have been acknowledged';

const CONFLICT = /both sides|one side locked|the winner|violates|refers to a row/;

export function causeOf(reason: string): SkipCause {
  if (reason.startsWith('it needs group ')) return 'dependent';
  if (reason.includes(SHARED_NUMBER)) return 'shared-number';
  if (reason.includes(DELETED_BY_WINNER) || reason.includes(RENAMED_BY_WINNER)) return 'deleted-by-winner';
  if (reason.includes(UNACKNOWLEDGED)) return 'unacknowledged';
  return CONFLICT.test(reason) ? 'conflict' : 'unverifiable';
}
