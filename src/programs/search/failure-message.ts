/** The message of the error that `checkProgram` throws for a violation. */
import { type Failure, failureStory } from '../../simulation/index.ts';
import { inTurn, type SearchedProgram } from '../run/simulation.ts';
import { shrinkInTime, shrinkLimitMs } from './shrinking.ts';

/** The size of the diagram in a message. */
const DIAGRAM = { rows: 14, width: 100 };
const LOG_LINES = 8;

/** Prints the violation and `again`, the line that repeats it, before it shrinks: the test may run out of time meanwhile. */
export async function failureInWords(simulated: SearchedProgram, failure: Failure, again: string): Promise<string> {
  console.error(`Lightcone found a violation, and shrinks it now: ${failure.result.violation?.message}\n${again}`);
  const { small, cutShort } = await shrinkInTime(simulated, failure, {
    limitMs: shrinkLimitMs(process.env),
    nowMs: () => performance.now(),
  });
  const { replay } = small;
  const { faults, diagram, logs = [] } = await inTurn(() => failureStory(simulated.subject, replay, DIAGRAM));
  const why = faults.length === 0 ? ['No fault is needed.'] : ['Faults that are enough:', ...faults.map((line) => `  ${line}`)];
  const printed = logs.length === 0 ? [] : ['The last lines of the logs:', ...logs.slice(-LOG_LINES).map((line) => `  ${line}`)];
  return [
    replay.violation?.message,
    '',
    ...why,
    ...printed,
    'The last messages:',
    ...diagram.map((line) => `  ${line}`),
    ...(cutShort === null ? [] : [cutShort]),
  ].join('\n');
}
