/** The time zones of a program that has no planner to see them in a first start: a key-value service, or that of a scenario. */

import { type CheckedService, preloadedFilesOf, readEnvFiles } from '../../../definition/index.ts';
import type { FaultTargets } from '../../faults/fault-kind.ts';
import { CALENDAR } from '../../faults/kinds/calendar.ts';
import { environmentOf } from '../../run/environment.ts';
import { instancesOf } from '../../run/start-command.ts';
import { faultTargetsOf } from '../../run/subject.ts';

/** With the TZ of `env` or `envFile`, if one of the `kinds` needs it. */
export function targetsWithTimeZones(program: CheckedService, nodes: number, kinds: readonly string[]): FaultTargets {
  const targets = faultTargetsOf(program, nodes);
  if (!kinds.includes(CALENDAR)) return targets;
  const timeZones = instancesOf(program, nodes).map(({ command }, i) => {
    const env = environmentOf(program, i + 1, nodes);
    return env.TZ ?? readEnvFiles(preloadedFilesOf(command), env).TZ;
  });
  return { ...targets, timeZones };
}
