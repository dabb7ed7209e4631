/** The error for a service that does not come up in its first start. */
import type { LightconeError } from '../../../../base/core/index.ts';
import type { Instance } from '../../../definition/index.ts';
import type { ServerSetting } from '../../runtime/advice.ts';
import { hostOf } from '../../runtime/network/tcp-handle.ts';
import type { Life } from '../../runtime/process/life.ts';
import { describeError, failureError } from './failure-report.ts';
import { logOf } from './process-log.ts';

export interface StartedProcess {
  readonly instance: Instance;
  readonly life: Life;
}

const WHEN_IT_ENDS = 'if it lacks a setting, a table or a server, add that to `env`, `setup` or `databases` in the definition';
const WHEN_IT_WAITS = 'check that `entry` is the file that calls `listen`, and that `databases` and `hosts` have what it waits for';

const fieldOf = ({ service }: Instance, field: string): string => (service === null ? field : `services.${service}.${field}`);

/** The process has thrown while its entry was loaded. */
export const errorOfEntry = (name: string, { instance, life }: StartedProcess, error: unknown): LightconeError =>
  failureError({
    subject: `${name} cannot be started`,
    reason: describeError(error),
    log: logOf(life),
    fallback: WHEN_IT_ENDS,
    data: { node: instance.name },
  });

/**
 * `problem` is a sentence about `process`, which has ended or does not listen. Without a process it is about a database.
 * `setting` would have let a service connect. In the error's data, `isIdle` says that the process runs on, or has ended with code 0.
 */
export function errorOfStart(name: string, problem: string, process: StartedProcess | undefined, setting?: ServerSetting): LightconeError {
  const subject = `${name} cannot be started`;
  if (process === undefined) return failureError({ subject, reason: [problem], log: [], fallback: 'run `npx lightcone doctor`' });
  const { instance, life } = process;
  const log = logOf(life);
  const isIdle = life.ended === null || life.exitCode === 0;
  const data = { node: instance.name, isIdle, ...(life.ended === null && setting && { setting }) };
  if (life.ended !== null && life.exitCode === 0 && life.exitCause === null)
    return failureError({ subject, reason: problem.split('\n'), log, fallback: WHEN_IT_ENDS, data });
  if (life.ended !== null) {
    const [first = '', ...rest] = describeError(life.endedBy);
    const handled = life.exitCause === null ? [] : describeError(life.exitCause.error);
    const reason = [
      `${life.name} ended by itself: ${first}`,
      ...rest,
      ...handled.map((line, i) => (i === 0 ? `Caused by: ${line}` : line)),
    ];
    return failureError({ subject, reason, log, fallback: WHEN_IT_ENDS, data });
  }
  const { listeningPorts: ports } = hostOf(life);
  const [port] = ports;
  if (port === undefined || instance.port === null || ports.includes(instance.port))
    return failureError({ subject, reason: problem.split('\n'), log, fallback: WHEN_IT_WAITS, data });
  const reason = [`${life.name} does not listen on port ${instance.port} (process.env.PORT), but on port ${ports.join(' and ')}`];
  const nextStep = `set \`${fieldOf(instance, 'port')}: ${port}\` in the definition`;
  return failureError({ subject, reason, log, fallback: nextStep, nextStep, data: { ...data, port } });
}
