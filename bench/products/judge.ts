/** Compares a reported finding with the labels of its product. */
import type { Label, StatementPattern } from './product.ts';
import type { Finding, Statement } from './search.ts';

export interface Judgement {
  readonly finding: Finding;
  /** Undefined if the finding is unlabelled. */
  readonly label: Label | undefined;
  readonly hasRightCause: boolean;
  readonly hasRightName: boolean;
}

const FIRST_TABLE = /\b(?:from|into|update) (?:public\.)?(\w+)(?![\w.])/;

const normalize = (text: string): string => text.replace(/["`]/g, '').replace(/\s+/g, ' ').toLowerCase();

export const pairOf = (name: string): string => name.split(':')[1] ?? '';

export const namesOf = ({ name, aliases = [] }: Finding): readonly string[] => [name, ...aliases];

/** Each name contains its pair of operations. */
export const isCoveredBy = (label: Label, finding: Finding): boolean => namesOf(finding).some((name) => label.names.includes(name));

function matchesPattern(statement: Statement, { verb, table, has = '' }: StatementPattern): boolean {
  const text = normalize(statement.text);
  if (!text.startsWith(normalize(verb)) || !text.includes(normalize(has))) return false;
  return statement.table === table || FIRST_TABLE.exec(text)?.[1] === table;
}

function hasCauseOf(finding: Finding, label: Label): boolean {
  const matchesRole = (role: string, pattern: StatementPattern | undefined): boolean => {
    const statement = finding.cause?.statements.find((each) => each.role === role);
    return statement === undefined || pattern === undefined ? statement === pattern : matchesPattern(statement, pattern);
  };
  return (
    label.verdict === 'real' && label.causes.some(({ first, harmful }) => matchesRole('first', first) && matchesRole('harmful', harmful))
  );
}

/** The name of an error has no table. */
const isNamedAfter = ({ name }: Finding, table: string): boolean => name.startsWith('error:') || name.split(':')[2] === table;

/** If the names of a finding lead to several labels of its pair, its cause decides, and then its own name. */
export function judge(finding: Finding, labels: readonly Label[]): Judgement {
  const isOfPair = ({ names }: Label): boolean => names.some((name) => pairOf(name) === pairOf(finding.name));
  const candidates = labels.filter((each) => isOfPair(each) && isCoveredBy(each, finding));
  const explained = candidates.find((each) => hasCauseOf(finding, each));
  const label = explained ?? candidates.find(({ names }) => names.includes(finding.name)) ?? candidates[0];
  return {
    finding,
    label,
    hasRightCause: explained !== undefined,
    hasRightName: label?.verdict === 'real' && isNamedAfter(finding, label.table),
  };
}
