/** The plan of a seed for a key-value service: the simulator's own, in the surroundings of production. */
import { Random } from '../../../../base/core/index.ts';
import type { Plan, Subject } from '../../../../simulator/index.ts';
import { type CheckedService, isGeneralFault, type ProgramFault } from '../../../definition/index.ts';
import { drawSchedule } from '../../faults/schedule.ts';
import { PRODUCTION, withSettings } from '../../run/settings.ts';
import { drawProgramPlan } from '../../run/subject.ts';
import { targetsWithTimeZones } from './time-zones.ts';

const MOMENTS = 5;
/** For operations after the last fault. */
const AFTER_FAULTS_MS = 2000;

export function drawKeyValuePlan(
  { program, subject }: { readonly program: CheckedService; readonly subject: Subject },
  seed: number,
  nodes: number,
  kinds: readonly ProgramFault[],
): Plan {
  const general = kinds.filter(isGeneralFault);
  // The simulator's own schedules find the bugs of replication, so they keep two of three seeds.
  const hasIncidents = general.length < kinds.length && (general.length === 0 || seed % 3 === 0);
  const drawn = drawProgramPlan(subject, seed, nodes, hasIncidents ? [] : general);
  const plan = withSettings(drawn, { ...PRODUCTION, awaitsRecovery: true });
  if (!hasIncidents) return plan;
  const random = new Random(seed, 'incidents');
  const roundsMs = Array.from({ length: MOMENTS }, () => random.between(plan.durationMs >> 2, plan.durationMs >> 1)).sort((a, b) => a - b);
  const { faults, endMs } = drawSchedule({
    seed: general.length === 0 ? seed : seed / 3,
    random,
    kinds: kinds.filter((kind) => !isGeneralFault(kind)),
    targets: targetsWithTimeZones(program, nodes, kinds),
    places: [],
    roundsMs,
  });
  return { ...plan, faults, durationMs: Math.max(plan.durationMs, endMs + AFTER_FAULTS_MS) };
}
