/** The message of the error that `checkProgram` throws for a violation. */
import { explanationLines } from '../../report/index.ts';
import { type Failure, storyOf } from '../../simulation/index.ts';
import { explainRun } from '../explanation/explain-run.ts';
import { inTurn } from '../run/simulation.ts';
import type { SearchedProgram } from './searched-program.ts';
import { shrinkInTime, shrinkLimitMs } from './shrinking.ts';

/** The size of the diagram in a message. */
const DIAGRAM = { rows: 14, width: 100 };
const LOG_LINES = 8;

const section = (title: string, lines: readonly string[]): string[] =>
  lines.length === 0 ? [] : [title, ...lines.map((line) => `  ${line}`)];

/** Prints the violation and `again`, the line that repeats it, before it shrinks: the test may run out of time meanwhile. */
export async function failureInWords(simulated: SearchedProgram, failure: Failure, again: string): Promise<string> {
  console.error(`Lightcone found a violation, and shrinks it now: ${failure.result.violation?.message}\n${again}`);
  const { small, cutShort } = await shrinkInTime(simulated, failure, { limitMs: shrinkLimitMs(), nowMs: () => performance.now() });
  const run = await inTurn(() => explainRun(simulated.subject, small.replay));
  const { faults, diagram, logs = [] } = storyOf(simulated.subject, small.replay, run, DIAGRAM);
  const { explanation } = run;
  return [
    small.replay.violation?.message,
    '',
    ...(explanation === null ? [] : [...explanationLines(explanation, DIAGRAM.width), '']),
    ...(faults.length === 0 ? ['No fault is needed.'] : section('Faults that are enough:', faults)),
    ...section('The last lines of the logs:', logs.slice(-LOG_LINES)),
    ...section('The last messages:', explanation?.kind === 'race' ? [] : diagram),
    ...(cutShort === null ? [] : [cutShort]),
  ].join('\n');
}
