/** The error of a setup that failed. Its data has the index of the `step`, and the `log` of the process. */
import { LightconeError } from '../../../../base/core/index.ts';
import type { Setup } from '../../../definition/index.ts';
import { describeError, failureError } from '../failures/failure-report.ts';
import type { Steps } from './steps.ts';
import { CommandError, type Failure } from './work.ts';

const FOR_SQL = 'correct that statement, or add the step that it depends on before this one';
const FOR_CODE = 'if it lacks a setting, a table or a server, add that to `env`, to an earlier step or to `databases` in the definition';
const FOR_MYSQL = '. MariaDB stands in for MySQL here, and rejects some of its statements';
const FOR_CHILD_PROCESS = "make that program a step of its own, as { command: '...' }, or name its SQL files";

export function setupError<Addresses>(
  { name, databases }: { readonly name: string; readonly databases: readonly string[] },
  { steps }: Setup<Addresses>,
  { current, lines }: Steps,
  failure: Failure,
): LightconeError {
  const { reason, log } = failure;
  const step = steps[current];
  const data = { ...(step !== undefined && { step: current }), setup: lines };
  const isRefusal = reason instanceof LightconeError && reason.code === 'LC_NOT_SIMULATED';
  if (reason instanceof LightconeError && !isRefusal)
    return new LightconeError(reason.code, reason.message, { ...reason.data, ...data, log }, reason);
  const isNamed = step !== undefined && (steps.length > 1 || step.kind === 'command') && lines.length < steps.length;
  // A refusal ends with its own way out.
  const { problem, nextStep: wayOut }: { readonly problem?: string; readonly nextStep?: string } = isRefusal ? reason.data : {};
  const startsProcess = isRefusal && String(reason.data.what).startsWith('a child process');
  return failureError({
    subject: `the \`setup\` of ${name} failed${isNamed ? ` in step ${current + 1} (${step.label})` : ''}`,
    reason: describeError(problem ?? reason, false),
    log,
    nextStep: reason instanceof CommandError ? reason.nextStep : startsProcess ? FOR_CHILD_PROCESS : (wayOut ?? failure.nextStep),
    fallback: step?.kind === 'sql' ? FOR_SQL : FOR_CODE + (databases.includes('mysql') ? FOR_MYSQL : ''),
    data: { ...(isRefusal && reason.data), ...data },
  });
}
