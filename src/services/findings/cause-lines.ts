/** The cause of a finding as text: the statements that conflict, each with its line of source code. */
import { cutTo, firstLines, wrap } from '../../verdicts/report/index.ts';
import type { BlamedStatement, DescribedFinding } from '../race-search/index.ts';

const INDENT = '     ';

const placeOf = ({ source }: BlamedStatement): string | null => source && `${source.file}:${source.line}`;

/** The lines that a fix would change, as `file:line`. */
export const placesOfCause = ({ cause }: DescribedFinding): readonly string[] => [
  ...new Set((cause?.statements ?? []).flatMap((statement) => (statement.role === 'rival' ? [] : (placeOf(statement) ?? [])))),
];

/** A statement and a line of code each get at most `linesEach` lines. Empty if the cause is not known. */
export function causeLines({ cause }: DescribedFinding, width: number, linesEach = Number.POSITIVE_INFINITY): readonly string[] {
  if (cause === undefined) return [];
  const { kind, explanation, statements } = cause;
  const own = statements.filter(({ role }) => role !== 'rival');
  const fold = (first: string, text: string, indent: string): readonly string[] =>
    linesEach === 1 ? [cutTo(first + text, width)] : firstLines(wrap(first, text, indent, width), linesEach, width);
  const sourceLines = (statement: BlamedStatement): readonly string[] => {
    const place = placeOf(statement);
    if (place === null) return [];
    const isFirstOfPlace = [...own, ...statements].find((other) => placeOf(other) === place) === statement;
    const code = isFirstOfPlace ? (statement.source?.code ?? null) : null;
    return [`${INDENT}at ${place}`, ...(code === null ? [] : fold(`${INDENT}| `, code, `${INDENT}|   `))];
  };
  return [
    ...wrap('', `Cause: ${kind}. ${explanation}`, '  ', width),
    ...statements.flatMap((statement, i) => {
      const { role, operation, text } = statement;
      return [
        ...fold(`  ${i + 1}. `, `${role === 'rival' && i > 0 ? 'meanwhile, ' : ''}${operation}: ${text}`, `${INDENT}  `),
        ...sourceLines(statement),
      ];
    }),
  ];
}
