/** Sees whether the jobs of a worker overlap. A worker that takes one job at a time hides their races. */
import type { Experiment, Outcome, ServiceStep } from '../experiments/index.ts';

const serviceOf = ({ signature }: ServiceStep): string => signature.split(' ', 1).join();

/** Null unless a job was held while the same operation succeeded again. `hasOverlapped`: its service began another job meanwhile. */
export function observeHeldJob(
  { calls: [a, b] }: Experiment,
  { hit, steps, answers }: Outcome,
  isRoutine: (step: ServiceStep) => boolean,
): { readonly service: string; readonly hasOverlapped: boolean } | null {
  if (hit?.step.isBackground !== true || a?.operation !== b?.operation || !answers.every(({ ok }) => ok)) return null;
  const held = hit.step;
  const heldAt = steps.findIndex(({ signature, occurrence }) => signature === held.signature && occurrence === held.occurrence);
  const ofJob = new Set(steps.slice(0, heldAt + 1).flatMap((step) => (step.isBackground && !isRoutine(step) ? step.signature : [])));
  const isRepeated = ({ signature }: ServiceStep, i: number): boolean =>
    i > heldAt && (signature === held.signature || ofJob.has(signature));
  if (!steps.some(isRepeated)) return null;
  const resumedAt = steps.findIndex(({ isDuringHold, node }, i) => i > heldAt && !isDuringHold && node === held.node);
  // The other job may wait for a lock of the held job, at this step or at an earlier step.
  const hasBegun = (step: ServiceStep, i: number): boolean =>
    isRepeated(step, i) &&
    i !== resumedAt &&
    (resumedAt < 0 || (step.sentAt ?? i) <= resumedAt) &&
    (step.node !== held.node || step.kind !== 'job');
  return { service: serviceOf(held), hasOverlapped: steps.some(hasBegun) };
}

export function describeSerialJobs(service: string, instanceCount: number): string {
  const [reason, advice] =
    instanceCount === 1
      ? ['its only instance took one job at a time', 'if production runs several, give it `nodes: 2`']
      : ['no instance took a job while another job was running', 'let each worker fetch only one job in advance'];
  return `races between jobs of the service ${service}, which never overlapped because ${reason}; ${advice}`;
}
