/** What clients ask the store, and what reads answer. */
import { LightconeError, type Value } from '../../base/core/index.ts';
import type { Context } from './copy.ts';
import { type Level, levelOf } from './levels.ts';

/** `level`: a name, or an object with `reads` and `writes`. The default is `strong`. */
export interface QuorumOp {
  readonly f: 'read' | 'write' | 'delete';
  readonly key: string | number;
  readonly value?: Value;
  /** From the read that this write or deletion replaces. Absent: it replaces nothing. */
  readonly context?: Context;
  readonly level?: Value;
  /** N for this request. A key keeps the largest N that a write has asked for. The default is that of the store. */
  readonly copies?: number;
}

/** The answer to a read. Several values come from concurrent writes. */
export interface QuorumValues {
  readonly values: readonly Value[];
  readonly context: Context;
}

const functions: readonly unknown[] = ['read', 'write', 'delete'];

const isContext = (context: unknown): boolean =>
  Array.isArray(context) &&
  context.every((entry) => Array.isArray(entry) && typeof entry[0] === 'string' && Number.isSafeInteger(entry[1]) && entry[1] >= 0);

/** Returns the operation with its level, or the code of the error. */
export function readOp(op: Value, usualCopies: number, servers: number): (Omit<QuorumOp, 'level'> & { readonly level: Level }) | string {
  const { f, key, level = 'strong', context = [], copies = usualCopies } = (op ?? {}) as unknown as Partial<QuorumOp>;
  if (!functions.includes(f) || (typeof key !== 'string' && typeof key !== 'number') || !isContext(context)) return 'LC_USAGE';
  if (!Number.isInteger(copies) || copies < 1 || copies > servers) return 'LC_USAGE';
  try {
    return { ...(op as unknown as QuorumOp), level: levelOf(level, copies) };
  } catch (error) {
    if (error instanceof LightconeError) return error.code;
    throw error;
  }
}
