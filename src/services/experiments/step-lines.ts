/**
 * Chooses, from the stack of each step, the line that a maintainer would change.
 *
 * 1. A frame through which different callers send different statements is in a shared helper, and is skipped.
 * 2. A file is a database class or a logging wrapper if other files send statements on unrelated tables through one of its frames.
 *    Its other frames are skipped too, unless the file also has queries of its own, which name their tables.
 * 3. A helper may have only one caller in a run. So of the next frames, the one that spells out the statement is preferred.
 * 4. A helper spells out BEGIN and COMMIT itself. They get the first frame in a file that has the line of another statement.
 * 5. If a package handles the request, its handler is the outermost frame at which the stacks of two statements differ.
 */
import { groupBy } from '../../base/core/index.ts';
import type { Aim, ServiceStep } from '../steps/index.ts';
import type { Outcome } from './experiment.ts';
import { isInPackage, type SourceFrame } from './source-places.ts';

export interface TracedStep {
  readonly step: ServiceStep;
  /** As `selectCallers` returns them. */
  readonly stack: readonly SourceFrame[];
}

/** A statement or an outside call, as far as its line depends on it. */
export interface TracedStatement extends Pick<TracedStep, 'stack'>, Pick<ServiceStep, 'text' | 'peer'> {
  /** The same whatever its values are. */
  readonly shape: string;
  /** The tables, patterns of keys or hosts that it uses. */
  readonly tables: readonly string[];
  /** `control` touches no data itself, like BEGIN. */
  readonly role: 'data' | 'call' | 'control';
}

/** One stack, with the statements that were sent from it. */
interface CallPath {
  readonly members: readonly TracedStatement[];
  readonly positions: readonly string[];
  readonly statements: readonly string[];
  readonly tables: readonly string[];
}

const MOST_HELPER_FRAMES = 3;
/** A string literal up to its first placeholder. Shorter ones match by chance. */
const LITERAL = /(?<=['"`}])[^'"`$?%{]{6,40}/g;
/** Drivers, ORMs and instrumentation: packages that only pass on the statements of their callers. */
export const CARRIERS =
  /(^|[\\/])(node_modules|\w+-packages)[\\/](pg(-(?!boss)[\w-]+)?|postgres|mysql2?|mongo(db|ose)|ioredis|redis|@redis|undici|kysely|knex|tarn|drizzle-orm|[@.]prisma|sequelize|typeorm|@mikro-orm|sqlalchemy|@opentelemetry|@sentry)[\\/]|adapter|[\\/](db|instrumentation|context)[\\/]/;
/** The line of a logger, a decorator or a hook, which calls the function that it wraps. */
const WRAPPER = /\.(apply|call)\((this|target)\b|Reflect\.apply\(|(?<![.\w])(\w+\((\.\.\.|\*)args\b|(next|query)\((args|params)\))/;
const NEXT = /^[^(]*(?<![.\w])next\(\)/;
/** A call that passes the request on, as `auth.handler(toWebRequest(event))` does. */
const DELEGATION = /^[^(]*([hH]andler?|call_next|get_response|resolve|\bapp)\((\w+\(|\{ ?)?(req|request|event|scope|c\.req\.raw)\s*[,)}]/;

/** Returns the service's own frames, the innermost first, or those of packages if the service leaves the request to a package. */
export function selectCallers(frames: readonly SourceFrame[]): readonly SourceFrame[] {
  const callers = frames.filter(({ code, call }) => !WRAPPER.test(code ?? '') && !NEXT.test(call));
  const delegation = callers.findIndex(({ file, call }) => !isInPackage(file) && DELEGATION.test(call));
  const inHandler = delegation < 0 ? callers : callers.slice(0, delegation);
  const own = inHandler.filter(({ file }) => !isInPackage(file));
  return own.length > 0 ? own : inHandler;
}

const positionsOf = (stack: TracedStep['stack']): readonly string[] => stack.map(({ file, line, column }) => `${file}:${line}:${column}`);
const keyOf = ({ signature, occurrence }: Aim): string => `${occurrence} ${signature}`;
const normalize = (text: string): string => text.toLowerCase().replace(/https?:\/\/|\s+/g, '');
const hasOwnStatement = (a: CallPath, b: CallPath): boolean => a.statements.some((statement) => !b.statements.includes(statement));
const forkOf = (a: CallPath, b: CallPath): number => a.positions.findIndex((position, i) => position !== (b.positions[i] ?? position));

/** One call of an ORM may send several statements, but it sends the same ones for each caller. */
function countHelperFrames(path: CallPath, paths: readonly CallPath[]): number {
  const forks = paths.filter((other) => hasOwnStatement(path, other) && hasOwnStatement(other, path)).map((other) => forkOf(path, other));
  return Math.max(0, ...forks);
}

function spellsOut({ call }: SourceFrame, { role, text, peer }: TracedStatement): boolean {
  const statement = normalize(role === 'call' ? `${text} ${text.replace(/^\S+ /, peer)}` : text);
  return (call.replace(/\s+/g, ' ').match(LITERAL) ?? []).some((literal) => statement.includes(normalize(literal)));
}

/** The code may add a prefix to the name, as in `$wpdb->comments` for `wp_comments`. */
function namesTable({ call }: SourceFrame, { tables }: TracedStatement): boolean {
  const words = call.toLowerCase().match(/\w{3,}/g) ?? [];
  return tables.some((table) => words.some((word) => `_${table.toLowerCase().replace(/\W/g, '_')}`.endsWith(`_${word}`)));
}

/** The files whose frames two callers in other files share, with statements on unrelated tables. */
function findWrapperFiles(paths: readonly CallPath[]): ReadonlySet<string> {
  const files = paths.flatMap((path) =>
    paths.flatMap((other) => {
      if (path.tables.some((table) => other.tables.includes(table))) return [];
      const [stack, fork] = [path.members[0]?.stack ?? [], Math.max(0, forkOf(path, other))];
      return stack.slice(0, fork).flatMap(({ file }) => (file === stack[fork]?.file ? [] : file));
    }),
  );
  const queries = paths.flatMap(({ members }) => members.flatMap((each) => each.stack.filter((frame) => namesTable(frame, each))));
  const withQueries = new Set(queries.map(({ file }) => file));
  return new Set(files.filter((file) => !withQueries.has(file)));
}

/** Finds the frame of a package function that sends this statement from one line, and a different statement from another line. */
function findInPackage({ stack, shape }: TracedStatement, others: readonly TracedStatement[]): SourceFrame | undefined {
  const outermostOnlyIn = (own: TracedStep['stack'], other: TracedStep['stack']): SourceFrame | undefined =>
    own.findLast((frame) => !other.some(({ file, line }) => file === frame.file && line === frame.line));
  const forks = others.flatMap((other) => {
    const fork = other.shape === shape ? undefined : outermostOnlyIn(stack, other.stack);
    return fork?.file === outermostOnlyIn(other.stack, stack)?.file ? [fork] : [];
  });
  return stack.find((frame) => forks.includes(frame) && !CARRIERS.test(frame.file));
}

/** One frame for each statement. Undefined if no frame is known to be right. */
export function chooseFrames(statements: readonly TracedStatement[]): readonly (SourceFrame | undefined)[] {
  const ofPackages = statements.filter(({ stack }) => isInPackage(stack[0]?.file ?? ''));
  const others = [...new Map(ofPackages.map((each) => [`${each.shape} ${positionsOf(each.stack)}`, each])).values()];
  const ownFrames = chooseOwnFrames(statements.map((each) => (ofPackages.includes(each) ? { ...each, stack: [] } : each)));
  return statements.map((each, i) => (ofPackages.includes(each) ? findInPackage(each, others) : ownFrames[i]));
}

function chooseOwnFrames(statements: readonly TracedStatement[]): readonly (SourceFrame | undefined)[] {
  const ofData = statements.filter(({ role }) => role !== 'control');
  const paths = Array.from(groupBy(ofData, ({ stack }) => positionsOf(stack).join()).values(), (members) => ({
    members,
    positions: positionsOf(members[0]?.stack ?? []),
    statements: [...new Set(members.map(({ shape }) => shape))],
    tables: [...new Set(members.flatMap(({ tables }) => tables))],
  }));
  const frames = new Map<TracedStatement, SourceFrame | undefined>();
  const wrappers = findWrapperFiles(paths);
  for (const path of paths) {
    const helpers = countHelperFrames(path, paths);
    for (const statement of path.members) {
      const inWrappers = statement.stack.slice(helpers).findIndex(({ file }) => !wrappers.has(file));
      const first = helpers + Math.max(0, inWrappers);
      const candidates = statement.stack.slice(first, first + 1 + MOST_HELPER_FRAMES);
      frames.set(statement, candidates.find((frame) => spellsOut(frame, statement)) ?? candidates[0]);
    }
  }
  const files = new Set(Array.from(frames.values(), (frame) => frame?.file));
  return statements.map((each) => frames.get(each) ?? each.stack.find(({ file }) => files.has(file)) ?? each.stack[0]);
}

function statementOf({ step, stack }: TracedStep): TracedStatement {
  const { kind, text, peer, reads, writes, statement: shape = text } = step;
  const isControl = kind === 'commit' || reads.length + writes.length === 0;
  return { stack, text, peer, shape, tables: [...reads, ...writes], role: isControl ? 'control' : kind === 'call' ? kind : 'data' };
}

/** `traced` may come from another run of the same experiment. */
export function withLines(outcome: Outcome, traced: readonly TracedStep[]): Outcome {
  if (traced.length === 0) return outcome;
  const chosen = chooseFrames(traced.map(statementOf));
  const frames = new Map(traced.map(({ step }, i) => [keyOf(step), chosen[i]]));
  const withLine = (step: ServiceStep): ServiceStep => {
    const frame = frames.get(keyOf(step));
    return frame === undefined ? step : { ...step, line: { file: frame.file, line: frame.line, code: frame.code } };
  };
  const { steps, hit } = outcome;
  return { ...outcome, steps: steps.map(withLine), hit: hit && { ...hit, step: withLine(hit.step) } };
}
