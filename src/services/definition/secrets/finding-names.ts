/** The names in a finding that hiding a secret must not change. */
import type { Explanation } from '../../../verdicts/report/index.ts';
import type { DescribedFinding } from '../../race-search/index.ts';

/** Matches SQL from its first string or comment to its end, because dialects disagree on where a string ends. */
const FROM_FIRST_VALUE = /('|\$\w*\$|--|\/\*|\[).*/s;
const TABLE = /\b(?:FROM|INTO|UPDATE|JOIN|TABLE) ([\w."`]+)/gi;
const SQL_START = /^(SELECT|INSERT|UPDATE|DELETE|WITH|ALTER|CREATE) /i;
const MONGODB_START = /^db\./;
/** A MongoDB database or collection name, or a MySQL identifier in backticks. */
const QUOTED_NAME = /(?<=\.get(?:SiblingDB|Collection)\(")[^"]+|(?<=[ .(]`)[^`]+/g;

/** Keywords and identifiers. MySQL has strings in double quotes. */
const bareWordsOf = (sql: string): readonly string[] =>
  sql
    .replace(FROM_FIRST_VALUE, '')
    .replace(/"(\\.|[^"])*"?/g, ' ')
    .match(/\b[a-z_]\w*/gi) ?? [];

export function namesInFinding(finding: Partial<DescribedFinding>): readonly string[] {
  const { identifiers = [], deadlockTables = [], remedies = [] } = finding;
  const commands = remedies
    .flatMap(({ code, query = '' }) => [...code, query])
    .filter((text) => SQL_START.test(text) || MONGODB_START.test(text));
  const quoted = commands.flatMap((text) => text.replace(FROM_FIRST_VALUE, '').match(QUOTED_NAME) ?? []);
  return [...identifiers, ...deadlockTables.flatMap((table) => table.split(' ')), ...commands.flatMap(bareWordsOf), ...quoted];
}

/** The tables of its statements. A finding of a seed has no `identifiers`, and its saved faults aim at statements by their text. */
export const namesInExplanation = ({ steps }: Explanation): readonly string[] =>
  steps
    .filter(({ kind, text }) => kind === 'statement' && SQL_START.test(text))
    .flatMap(({ text }) => [...text.replace(FROM_FIRST_VALUE, '').matchAll(TABLE)])
    .flatMap(([, table = '']) => table.match(/\w+/g) ?? []);
