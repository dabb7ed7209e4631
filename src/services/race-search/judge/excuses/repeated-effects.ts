/** Distinguishes repeated effects from missing or different effects. */
import { groupBy } from '../../../../base/core/index.ts';
import type { Difference, Line } from '../../effects/difference.ts';
import { changedFields, type Fact } from '../../effects/facts.ts';
import { isNumber, leavesOf } from '../../effects/values.ts';
import { EXCUSES, snakeCase } from '../../terms/excuse-table.ts';

/** Returns a key that is equal for the same kind of change to a table or key, and for calls to the same address. */
export const kindOfEffect = (fact: Fact): string =>
  `${fact.kind} ${fact.kind === 'called' ? fact.title : fact.place} ${fact.kind === 'updated' ? changedFields(fact) : ''}`;

const differsOnlyInNumbers = (line: Line, other: Line): boolean =>
  [...line.leaves].every(([path, text]) => other.leaves.get(path)?.replace(/\d+/g, '#') === text.replace(/\d+/g, '#'));

/** Whether a number changed at least twice as much as in the other run, and in the same direction. */
function hasMovedFurther({ fact, leaves }: Line, other: Line): boolean {
  const before = leavesOf(fact.before, fact.scope);
  return [...leaves].some(([path, text]) => {
    const [from, usual] = [before.get(path)?.[0] ?? (fact.kind === 'inserted' ? '0' : undefined), other.leaves.get(path)];
    const areNumbers = [text, from, usual].every(isNumber) && other.fact.title === fact.title;
    return areNumbers && usual !== from && (Number(text) - Number(from)) / (Number(usual) - Number(from)) >= 2;
  });
}

/** The extra lines that repeat an effect of the reference run. */
export function repeatedLinesOf({ extra, missing, expected }: Difference): readonly Line[] {
  return [...groupBy(extra, ({ fact }) => kindOfEffect(fact))].flatMap(([kind, lines]) => {
    const [lacking = [], usual = []] = [missing, expected].map((all) => all.filter(({ fact }) => kindOfEffect(fact) === kind));
    const isCopy = (line: Line): boolean => usual.some((each) => line.fact.kind === 'called' || differsOnlyInNumbers(line, each));
    const isAdded = lines.length > lacking.length && ['called', 'inserted'].includes(lines[0]?.fact.kind ?? '');
    return lines.filter((line) => (isAdded ? isCopy(line) : lacking.some((each) => hasMovedFurther(line, each))));
  });
}

/** Whether each instance may be meant to have this effect: it names its instance, or seems to be a heartbeat, a log, a metric or a query. */
export const seemsPerInstance = ({ fact, text }: Line): boolean =>
  text.includes('<name>') ||
  [EXCUSES['per-instance'].words.place, EXCUSES.metric.words.place].some((words) => words.test(snakeCase(fact.title))) ||
  EXCUSES['repeated-query'].words.afterFault.test(fact.title);
