/** The journal of a node that keeps growing data: from time to time one record with everything replaces all before it. */
import type { Effects, Token } from '../core/index.ts';

export interface Journal {
  /** The newest record. */
  token: Token;
  /** The number of records since the last checkpoint, and its limit. */
  written: number;
  limit: number;
}

/** Writes `record` and returns its token. `everything` creates a checkpoint, and returns the number of records that it replaces. */
export function saveRecord<R>(
  journal: Journal,
  record: R,
  everything: () => { readonly record: R; readonly size: number },
  out: Pick<Effects<never, R, never>, 'persist' | 'checkpoint'>,
): Token {
  const saved = ++journal.token;
  out.persist(saved, record);
  if (++journal.written < journal.limit) return saved;
  const { record: all, size } = everything();
  out.checkpoint(++journal.token, all);
  journal.written = 0;
  journal.limit = Math.max(journal.limit, 2 * size);
  return saved;
}
