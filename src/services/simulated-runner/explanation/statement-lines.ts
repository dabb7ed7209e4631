/** The source lines of the statements in an explanation, and which of them the cause of a finding blames. */
import { chooseFrames, type TracedStatement } from '../../experiments/index.ts';
import type { BlamedStatement } from '../../race-search/index.ts';
import { oneLine, withoutValues } from '../../wire/index.ts';
import type { CallSites } from './call-sites.ts';
import type { Statement } from './statements.ts';

function traceOf({ exchange: { text, accesses, control }, connection, origin }: Statement, sites: CallSites): TracedStatement {
  const { peer, isDatabase } = connection;
  const [verb, path = ''] = text.split(' ', 2);
  return {
    text,
    peer,
    stack: origin === null ? [] : sites.callersOf(origin),
    shape: [verb, ...(isDatabase ? accesses.map(({ name }) => name) : [peer, path]).map((name) => withoutValues(name))].join(),
    tables: isDatabase ? accesses.map(({ name }) => withoutValues(name)) : [peer],
    role: control !== undefined ? 'control' : isDatabase ? 'data' : 'call',
  };
}

/** For each statement, the line that a maintainer would change, and then its first caller in another file. */
export function linesOfStatements(statements: readonly Statement[], sites: CallSites): ReadonlyMap<Statement, readonly string[]> {
  const traces = statements.map((statement) => traceOf(statement, sites));
  const frames = chooseFrames(traces);
  const linesOf = ({ origin }: Statement, i: number): readonly string[] => {
    const [frame, stack = []] = [frames[i], traces[i]?.stack];
    if (frame === undefined) return origin === null ? [] : sites.linesInPackage(origin);
    const at = stack.indexOf(frame);
    const caller = stack.find(({ file }) => !stack.slice(0, at + 1).some((inner) => inner.file === file));
    return [frame, ...(caller === undefined ? [] : [caller])].map(({ file, line }) => `${file}:${line}`);
  };
  return new Map(statements.map((statement, i) => [statement, linesOf(statement, i)]));
}

/** The text of a blamed statement may be cut, and that of a call may have its host. */
export function isBlamed({ exchange, connection }: Statement, blamed: readonly BlamedStatement[]): boolean {
  const texts = [exchange.text, exchange.text.replace(' /', () => ` ${connection.peer}/`)];
  return blamed.some(({ text }) => texts.some((own) => oneLine(own, text.length) === text));
}
