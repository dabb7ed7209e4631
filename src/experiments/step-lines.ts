/**
 * Chooses, from the stack of each step, the line that a maintainer would change.
 *
 * 1. A frame through which different callers send different statements is in a shared helper, and is skipped.
 * 2. A helper may have only one caller in a run. So of the next frames, the one that spells out the statement is preferred.
 * 3. A helper spells out BEGIN and COMMIT itself. They get the first frame in a file that has the line of another statement.
 */
import { groupBy } from '../core/index.ts';
import type { Aim, Outcome, ServiceStep } from './experiment.ts';
import type { SourceFrame } from './source-places.ts';

export interface TracedStep {
  readonly step: ServiceStep;
  /** The frames of the service's own code, the innermost first. */
  readonly stack: readonly SourceFrame[];
}

/** One stack, with the statements that were sent from it. */
interface CallPath {
  readonly positions: readonly string[];
  readonly statements: readonly string[];
}

const MOST_HELPER_FRAMES = 3;
/** A string literal up to its first placeholder. Shorter ones match by chance. */
const LITERAL = /(?<=['"`}])[^'"`$?%{]{6,40}/g;

const positionsOf = (stack: TracedStep['stack']): readonly string[] => stack.map(({ file, line, column }) => `${file}:${line}:${column}`);
const keyOf = ({ signature, occurrence }: Aim): string => `${occurrence} ${signature}`;
const normalize = (text: string): string => text.toLowerCase().replace(/https?:\/\/|\s+/g, '');
const hasOwnStatement = (a: CallPath, b: CallPath): boolean => a.statements.some((statement) => !b.statements.includes(statement));
const controlsTransaction = ({ kind, reads, writes }: ServiceStep): boolean => kind === 'commit' || reads.length + writes.length === 0;

/** One call of an ORM may send several statements, but it sends the same ones for each caller. */
function countHelperFrames(path: CallPath, paths: readonly CallPath[]): number {
  const forks = paths
    .filter((other) => hasOwnStatement(path, other) && hasOwnStatement(other, path))
    .map((other) => path.positions.findIndex((position, i) => position !== (other.positions[i] ?? position)));
  return Math.max(0, ...forks);
}

function spellsOut({ call }: SourceFrame, { kind, text, peer }: ServiceStep): boolean {
  const statement = normalize(kind === 'call' ? `${text} ${text.replace(/^\S+ /, peer)}` : text);
  return (call.replace(/\s+/g, ' ').match(LITERAL) ?? []).some((literal) => statement.includes(normalize(literal)));
}

/** `traced` may come from another run of the same experiment. */
export function withLines(outcome: Outcome, traced: readonly TracedStep[]): Outcome {
  if (traced.length === 0) return outcome;
  const ofData = traced.filter(({ step }) => !controlsTransaction(step));
  const paths = Array.from(groupBy(ofData, ({ stack }) => positionsOf(stack).join()).values(), (members) => ({
    members,
    positions: positionsOf(members[0]?.stack ?? []),
    statements: [...new Set(members.map(({ step }) => step.idleSignature ?? step.signature))],
  }));
  const frames = new Map<string, SourceFrame | undefined>();
  for (const path of paths) {
    const first = countHelperFrames(path, paths);
    for (const { step, stack } of path.members) {
      const candidates = stack.slice(first, first + 1 + MOST_HELPER_FRAMES);
      frames.set(keyOf(step), candidates.find((frame) => spellsOut(frame, step)) ?? candidates[0]);
    }
  }
  const files = new Set(Array.from(frames.values(), (frame) => frame?.file));
  for (const { step, stack } of traced)
    if (controlsTransaction(step)) frames.set(keyOf(step), stack.find(({ file }) => files.has(file)) ?? stack[0]);
  const withLine = (step: ServiceStep): ServiceStep => {
    const frame = frames.get(keyOf(step));
    return frame === undefined ? step : { ...step, line: { file: frame.file, line: frame.line, code: frame.code } };
  };
  const { steps, hit } = outcome;
  return { ...outcome, steps: steps.map(withLine), hit: hit && { ...hit, step: withLine(hit.step) } };
}
