/** Which operation a checker's refusal is about: callers know operations by line or place, checkers by row. */
import type { LightconeError, Value } from '../../base/core/index.ts';
import { type History, NONE } from '../trace/index.ts';
import { models } from './models.ts';

/**
 * Returns the first row that caused the error. The error may name a row, a value, an unknown function, or functions that no
 * model has together.
 */
export function offendingRow({ row, f, functions, value }: LightconeError['data'], history: History): number | null {
  if (typeof row === 'number') return row;
  if (typeof f === 'string') return first(history, (at) => history.functions[history.f[at] as number] === f);
  if (Array.isArray(functions)) return firstUnfit(history);
  if (value === undefined) return null;
  const holds = (id: number): boolean => id !== NONE && JSON.stringify(history.values[id]) === JSON.stringify(value as Value);
  return first(history, (at) => holds(history.argument[at] as number) || holds(history.result[at] as number));
}

function first(history: History, offends: (row: number) => boolean): number | null {
  for (let row = 0; row < history.count; row++) if (offends(row)) return row;
  return null;
}

/** The first operation after which no model has all that came so far. */
function firstUnfit(history: History): number | null {
  let left = Object.values(models);
  return first(history, (row) => {
    const f = history.functions[history.f[row] as number] as string;
    left = left.filter((model) => (model.functions as readonly string[]).includes(f));
    return left.length === 0;
  });
}
