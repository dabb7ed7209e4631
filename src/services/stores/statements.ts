/** Parses a step's text on demand, for facts that the search needs too rarely to store in every step. */
import type { ServiceStep } from '../steps/index.ts';
import type { SqlName, SqlOutline } from '../wire/index.ts';
import { isControl, statementsOfSql } from './sql/control.ts';
import { excerptOfSql } from './sql/excerpt.ts';
import { outlineOf, shapeOfSql } from './sql/outline.ts';
import { sqlOf, tokensOf } from './sql/text.ts';

const LONGEST_EXCERPT = 113;

/** One query may hold several statements. */
const statementsOf = (step: ServiceStep): readonly string[] => statementsOfSql(sqlOf(step)[0]);

/** The only statement of the query apart from BEGIN and the like. Empty if there are several. */
export function mainStatementOf(step: ServiceStep): string {
  const [main = '', ...others] = statementsOf(step).filter((each, _, all) => all.length === 1 || !isControl(each));
  return others.length === 0 ? main : '';
}

export const endsWithMainStatement = (step: ServiceStep): boolean => mainStatementOf(step) === statementsOf(step).at(-1);

/** Whether the step combines transaction control with other statements, as in `BEGIN; SELECT`. */
export const hasInnerControl = (step: ServiceStep): boolean => statementsOf(step).length > 1 && statementsOf(step).some(isControl);

/** Whether the step sets the same isolation level as `statement`. */
export function setsIsolationAs(step: ServiceStep, statement: string): boolean {
  const level = /ISOLATION LEVEL .*/.exec(statement)?.[0];
  return level !== undefined && sqlOf(step)[0].toUpperCase().includes(level);
}

/** The step's text with FOR UPDATE appended, for display. Null if the text is truncated. */
export const withRowLock = ({ text }: ServiceStep): string | null => (text.endsWith('...') ? null : `${text.replace(/;$/, '')} FOR UPDATE`);

/** Empty for a step of neither SQL nor MongoDB. */
export const outlineOfStep = (step: ServiceStep): SqlOutline => step.outline ?? outlineOf(mainStatementOf(step), sqlOf(step)[1]);

/** Shortens the statement around the given lower-case columns and its WHERE clause. Empty unless the step's text is truncated SQL. */
export const excerptOfStep = (step: ServiceStep, listColumns: () => readonly string[]): string =>
  step.text.endsWith('...') ? excerptOfSql(tokensOf(mainStatementOf(step), sqlOf(step)[1]), listColumns(), LONGEST_EXCERPT) : '';

/** The name as the statement writes it. */
export const nameIn = (step: ServiceStep, name: string): SqlName => ({ name, isQuoted: sqlOf(step)[0].includes(`"${name}"`) });

const shapes = new WeakMap<ServiceStep, string>();

/** A key for the step's SQL that ignores its values. Empty if the step has no SQL. */
export function shapeOfStep(step: ServiceStep): string {
  if (!shapes.has(step)) shapes.set(step, shapeOfSql(sqlOf(step)[0]));
  return shapes.get(step) as string;
}
