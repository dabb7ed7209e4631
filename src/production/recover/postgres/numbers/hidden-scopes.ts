/**
 * Recognises a numbering whose scope is no single column, such as the company of an invoice's customer, or a field of JSON. It needs no
 * knowledge of the scope, because numberings with a common start have two properties that amounts do not have together:
 * 1. No number is more frequent than its predecessor. The counts of amounts rise and fall by chance, unless they fall steeply, as quantities do.
 * 2. New numbers are larger than the older ones. New quantities are like the older ones.
 */
import type { Session } from '../session.ts';
import { sourceOf, type Table } from '../tables.ts';

const FEWEST_NUMBERS = 8;
/** By chance, a count c exceeds its predecessor by 0.56 √c on average. In a numbering that has lost a tenth of its rows, by 0.18 √c. */
const MOST_RISE = 0.25;
/** With fewer older rows, the second property cannot be tested, and the first decides. */
const FEWEST_OLDER_ROWS = 20;
/** Counted from the start of steadily growing numberings, the new numbers are twice as large as the older ones. */
const LEAST_GROWTH = 1.5;
const DEVIATIONS = 3;

/** The numbers that the loser has written into a column since the fork. */
export interface NewNumbers {
  /** The number in the row `t`, as SQL. */
  readonly sql: string;
  readonly high: bigint;
  readonly rows: number;
  readonly sum: bigint;
}

/** Whether the column's numbers look like several numberings with a common start. This scans the loser's table once. */
export async function hasHiddenScopes(loser: Session, table: Table, added: NewNumbers): Promise<boolean> {
  if (added.high < FEWEST_NUMBERS) return false;
  const [row = []] = await loser.rows(`WITH counts(number, total) AS (
      SELECT ${added.sql}, count(*) FROM ${sourceOf(table)} t WHERE ${added.sql} BETWEEN 1 AND ${added.high} GROUP BY 1),
    steps AS (SELECT total, (number - min(number) OVER ())::float8 AS place, number,
        CASE number - lag(number) OVER (ORDER BY number) WHEN 1 THEN lag(total) OVER (ORDER BY number) ELSE 0 END AS previous FROM counts)
    SELECT count(*), min(number), sum(total), sum(total * place), sum(total * place * place),
      sum(greatest(0, total - previous)) FILTER (WHERE place > 0) / sum(sqrt(total)) FROM steps`);
  const [distinct = 0, start = 0, rows = 0, sum = 0, squares = 0, rise = 0] = row.map(Number);
  if (distinct < FEWEST_NUMBERS || rise > MOST_RISE) return false;
  const olderRows = rows - added.rows;
  if (olderRows < FEWEST_OLDER_ROWS) return true;
  const newMean = Number(added.sum) / added.rows - start;
  const olderMean = (sum - newMean * added.rows) / olderRows;
  const chance = Math.sqrt((squares / rows - (sum / rows) ** 2) * (1 / added.rows + 1 / olderRows));
  return newMean > LEAST_GROWTH * olderMean && newMean - olderMean > DEVIATIONS * chance;
}
