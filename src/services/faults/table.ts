/** The table of faults. */
import type { Ability, Experiment } from '../experiments/index.ts';
import { eviction } from './eviction.ts';
import type { CallFault, Fault, OverlapFault } from './fault.ts';
import { kill } from './kill.ts';
import { lag } from './lag.ts';
import { lateJob } from './late-job.ts';
import { lostAck } from './lost-ack.ts';
import { lostCommit } from './lost-commit.ts';
import { otherInstance } from './other-instance.ts';
import { outage } from './outage.ts';
import { periodic } from './periodic.ts';
import { inPeriodicJobs } from './periodic-interruption.ts';
import { redelivery } from './redelivery.ts';
import { reset } from './reset.ts';
import { restart } from './restart.ts';
import { serializationFailure } from './serialization-failure.ts';
import { staleRead } from './stale-read.ts';
import { stall } from './stall.ts';
import { stalledOverlap } from './stalled-overlap.ts';
import { startTogether } from './start-together.ts';
import { swap } from './swap.ts';
import { timeout } from './timeout.ts';

/** In the order in which they are tried. */
export const FAULTS: readonly (CallFault | OverlapFault)[] = [
  lag,
  lateJob,
  lostAck,
  kill,
  reset,
  stall,
  timeout,
  outage,
  serializationFailure,
  lostCommit,
  stalledOverlap,
  redelivery,
  swap,
  otherInstance,
  eviction,
  restart,
  staleRead,
  startTogether,
  periodic,
  ...[stall, outage, serializationFailure, lostCommit].map(inPeriodicJobs),
];

export const CALL_FAULTS = FAULTS.filter((fault) => 'run' in fault);
export const OVERLAP_FAULTS = FAULTS.filter((fault) => 'casesAt' in fault);

/** Returns undefined if the schedule only orders the calls: serial, overlapping or together. */
export const faultOf = (experiment: Experiment): CallFault | undefined => CALL_FAULTS.find((fault) => fault.isIn(experiment));
export const overlapFaultOf = (experiment: Experiment): OverlapFault | undefined => OVERLAP_FAULTS.find((fault) => fault.isIn(experiment));

/** The name of the job that the experiment interrupts. */
export const interruptedJobOf = ({ schedule }: Experiment): string | undefined => (schedule.kind === 'retry' ? schedule.job : undefined);

/** Whether findings of this kind come from a repeated request. */
export const isKindOfRepetition = (kind = ''): boolean =>
  CALL_FAULTS.some(({ effect, findingKind }) => effect === 'repeats' && findingKind === kind);

/** Whether findings of this kind come from a replay of the whole recording or of the startup. Their names have no operations. */
export const isKindOfReplay = (kind = ''): boolean =>
  CALL_FAULTS.some(({ effect, findingKind }) => effect === 'replays' && findingKind === kind);

/** Whether these faults enable the redelivery and reordering of recorded webhooks. */
export const repeatsWebhooks = (names: readonly string[]): boolean => names.includes(swap.name);

/** The names of the faults that these entries of `faults` enable. With `abilities`, only faults that the runner supports. */
export function faultsAskedBy(entries: readonly string[], abilities?: readonly Ability[]): readonly string[] {
  const asked = FAULTS.filter(({ askedBy }) => askedBy.some((entry) => entries.includes(entry)));
  return asked.filter(({ needs }) => abilities?.includes(needs.ability) ?? true).map(({ name }) => name);
}

/** The runner ability that the experiment needs, or undefined if every runner can run it. */
export function needsOfExperiment(experiment: Experiment): Fault['needs'] | undefined {
  const { schedule } = experiment;
  if (schedule.kind !== 'together') return FAULTS.find((fault) => fault.isIn(experiment))?.needs;
  if (schedule.slowRows === undefined) return { ability: 'together', words: 'with requests that begin together' };
  return { ability: 'slow-rows', words: 'with single statements that overlap and may deadlock' };
}
