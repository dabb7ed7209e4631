/** The message of the error that `checkProgram` throws for a violation. */
import { type Failure, failureStory } from '../../simulation/index.ts';
import { inTurn, type SearchedProgram } from '../run/simulation.ts';
import { smallFailure } from './shrinking.ts';

/** The size of the diagram in a message. */
const DIAGRAM = { rows: 14, width: 100 };
const LOG_LINES = 8;

export async function failureInWords(simulated: SearchedProgram, failure: Failure): Promise<string> {
  const { replay } = await smallFailure(simulated, failure);
  const { faults, diagram, logs = [] } = await inTurn(() => failureStory(simulated.subject, replay, DIAGRAM));
  const why = faults.length === 0 ? ['No fault is needed.'] : ['Faults that are enough:', ...faults.map((line) => `  ${line}`)];
  const printed = logs.length === 0 ? [] : ['The last lines of the logs:', ...logs.slice(-LOG_LINES).map((line) => `  ${line}`)];
  return [replay.violation?.message, '', ...why, ...printed, 'The last messages:', ...diagram.map((line) => `  ${line}`)].join('\n');
}
