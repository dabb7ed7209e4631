/**
 * Tells amounts from a numbering where both fill a range. Independent values have three properties, and a column must show all three:
 * 1. They appear in no order. A numbering reaches 7 before 8, or 8 before 7; gaps and concurrent writers only blur that at short distances.
 * 2. Different transactions repeat them. Numbers that are drawn from a pool in any order do not repeat.
 * 3. Among the rows that share another column's value, they repeat about half as often as they are neighbours. A numbering for each
 *    customer may have the first two properties, but its numbers are neighbours there and do not repeat.
 * Too few values prove nothing, so the column then remains a numbering.
 */
import { NumberList } from '../number-list.ts';
import type { Session } from '../session.ts';
import { quoted } from '../sql-text.ts';
import { sourceOf, type Table } from '../tables.ts';
import { PERIOD_LENGTHS, SCOPE_LENGTH, type Scope, scopeSql } from './scopes.ts';
import { isTimeType } from './tokens.ts';

/** With 200 values, `hasOrder` notices a share of 1/3 of ordered triples, where a numbering has nearly all. */
export const FEWEST_AMOUNTS = 200;
const FEWEST_REPEATS = 20;
/** Of m triples of independent values, 1/6 ascend, with a variance of 23 m / 180. Chance exceeds 4.5 deviations once in 300,000 times. */
const [ASCENDING_SHARE, ASCENDING_VARIANCE, DEVIATIONS] = [1 / 6, 23 / 180, 4.5];
/** Chance gives at most 2. */
const MOST_NEIGHBOURS_PER_REPEAT = 4;
/** So many neighbours may occur by chance in a scope that has next to no repeats. */
const CHANCE_NEIGHBOURS = 30;
/** A suspected scope in which so many values have a neighbour is a numbering's, however often they repeat. */
const NUMBERED_SHARE = 3 / 4;

const NUMBER_TYPE = /^(smallint|integer|bigint|numeric(\(.*\))?)$/;

/** A column that looks like a numbering. */
export interface Suspect {
  readonly name: string;
  /** A condition on the row `t`: its value lies in the range of the new values. */
  readonly isInRange: string;
  /** The scopes within which some new values follow a predecessor. */
  readonly scopes: readonly Scope[];
  /** At least this many transactions have written the new values. */
  readonly fewestWriters: number;
}

/** `ages` has the age of each value's first row, in the order of the values. Equal ages count as ordered. */
function hasOrder(ages: Int32Array): boolean {
  for (let distance = 1; 4 * distance <= ages.length; distance = Math.ceil(1.25 * distance)) {
    const triples = ages.length - 2 * distance;
    let [ascending, descending] = [0, 0];
    for (let i = 0; i < triples; i++) {
      const first = (ages[i + distance] as number) - (ages[i] as number);
      const second = (ages[i + 2 * distance] as number) - (ages[i + distance] as number);
      if (first >= 0 && second >= 0) ascending++;
      if (first <= 0 && second <= 0) descending++;
    }
    if (Math.max(ascending, descending) > ASCENDING_SHARE * triples + DEVIATIONS * Math.sqrt(ASCENDING_VARIANCE * triples)) return true;
  }
  return false;
}

async function readAges(loser: Session, table: Table, { name, isInRange }: Suspect): Promise<Int32Array> {
  const ages = new NumberList(Int32Array);
  const value = `t.${quoted(name)}`;
  const query = `SELECT max(age(t.xmin)) FROM ${sourceOf(table)} t WHERE ${isInRange} GROUP BY ${value} ORDER BY ${value}`;
  // A cursor needs a transaction, and that of the comparison has ended.
  await loser.rows('BEGIN ISOLATION LEVEL READ COMMITTED READ ONLY');
  for await (const rows of loser.batches(query)) for (const [age] of rows) ages.push(Number(age));
  await loser.rows('ROLLBACK');
  return ages.view;
}

/** Each count is a sum over the groups of rows that share the scope's value. */
interface Counts {
  readonly distinct: number;
  /** How often a further transaction wrote a value again. */
  readonly repeats: number;
  /** The values that follow the next lower value by the most common step. */
  readonly neighbours: number;
}

async function countWithin(loser: Session, table: Table, { name, isInRange }: Suspect, scope: Scope): Promise<Counts> {
  const [[distinct, repeats, neighbours] = []] = await loser.rows(`WITH written(scope, value, repeats) AS (
      SELECT ${scopeSql(`t.${quoted(scope.name)}`, scope.length)}, t.${quoted(name)}::numeric, count(DISTINCT age(t.xmin)) - 1
      FROM ${sourceOf(table)} t WHERE ${isInRange} GROUP BY 1, 2),
    spaced AS (SELECT repeats, value - lag(value) OVER (PARTITION BY scope ORDER BY value) AS step FROM written),
    steps AS (SELECT count(*) AS total, sum(repeats) AS repeats, count(step) AS neighbours FROM spaced GROUP BY step)
    SELECT sum(total), sum(repeats), max(neighbours) FROM steps`);
  return { distinct: Number(distinct), repeats: Number(repeats), neighbours: Number(neighbours) };
}

/** Each savepoint has an id of its own, so the rows of one transaction would count as repeats. */
async function mayHaveSavepoints(loser: Session, table: Table, { isInRange, fewestWriters }: Suspect): Promise<boolean> {
  return Number(await loser.value(`SELECT count(DISTINCT age(t.xmin)) FROM ${sourceOf(table)} t WHERE ${isInRange}`)) > fewestWriters;
}

const excessOf = ({ neighbours, repeats }: Counts): number => neighbours - MOST_NEIGHBOURS_PER_REPEAT * repeats;

/** The loser must only have inserted into the table: an update hides when a row got its number, and a deletion hides a predecessor. */
export async function areAmounts(loser: Session, table: Table, suspect: Suspect): Promise<boolean> {
  const { name, scopes } = suspect;
  if (!table.columns.some((column) => column.name === name && NUMBER_TYPE.test(column.type))) return false;
  const inTable = await countWithin(loser, table, suspect, { name, length: 0 });
  if (inTable.distinct < FEWEST_AMOUNTS || inTable.repeats < FEWEST_REPEATS || excessOf(inTable) > 0) return false;
  if (await mayHaveSavepoints(loser, table, suspect)) return false;
  if (hasOrder(await readAges(loser, table, suspect))) return false;
  for (const scope of scopes) {
    const counts = await countWithin(loser, table, suspect, scope);
    if (excessOf(counts) > 0 || counts.neighbours > NUMBERED_SHARE * counts.distinct) return false;
  }
  for (const other of table.columns.filter((column) => column.name !== name))
    for (const length of isTimeType(other.type) ? PERIOD_LENGTHS : [SCOPE_LENGTH])
      if (excessOf(await countWithin(loser, table, suspect, { name: other.name, length })) > CHANCE_NEIGHBOURS) return false;
  return true;
}
