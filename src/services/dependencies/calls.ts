/** Says whose each step of a run is. A job belongs to the call that was moving when the job ran. */
import type { Experiment, Outcome } from '../experiments/index.ts';
import type { ServiceStep } from '../steps/index.ts';

export const connectionOf = ({ node, peer, connection }: ServiceStep): string => `${node} ${peer} ${connection}`;

/** The first BEGIN that follows another BEGIN before that transaction has ended, as when calls share a connection. */
export function findNestedBegin(steps: readonly ServiceStep[]): ServiceStep | undefined {
  const begun = new Set<string>();
  for (const step of steps) {
    if (!step.isInTransaction) begun.delete(connectionOf(step));
    else if (step.kind === 'begin' && (step.errorCode !== undefined || begun.has(connectionOf(step)))) return step;
    else if (step.kind === 'begin') begun.add(connectionOf(step));
  }
  return undefined;
}

/**
 * Maps the steps of a downstream service to the id of the call that waits for them.
 * A request to another service is logged when its response arrives, so the downstream steps come before that request in `steps`.
 */
function callersOfNestedSteps(steps: readonly ServiceStep[]): ReadonlyMap<ServiceStep, string> {
  return new Map(
    steps.flatMap(({ kind, call, isBackground, sentAt, node }, index) =>
      kind === 'call' && call !== undefined && !isBackground
        ? steps
            .slice(sentAt ?? index, index)
            .flatMap((nested) => (nested.node === node || nested.isBackground ? [] : [[nested, call] as const]))
        : [],
    ),
  );
}

/** The id of the call of each step, as text. Work that belongs to no call has the name of its instance. */
export function callsOfSteps({ calls, schedule }: Experiment, { steps }: Pick<Outcome, 'steps'>): ReadonlyMap<ServiceStep, string> {
  const ids = calls.map(({ id }) => String(id));
  const inTransactions = new Map<string, string | undefined>();
  let [latest, overtaking]: readonly (string | undefined)[] = [ids[0], undefined];
  const callers = schedule.kind === 'serial' ? callersOfNestedSteps(steps) : undefined;
  const callOf = (step: ServiceStep): string => {
    const { isBackground, isDuringHold, node } = step;
    const call = step.call ?? callers?.get(step) ?? '';
    const named = ids.includes(call) ? call : undefined;
    if (named !== undefined && !isBackground) {
      latest = named;
      if (named !== ids[0]) overtaking = named;
      return named;
    }
    const moving = schedule.kind === 'serial' ? latest : isDuringHold ? (overtaking ?? ids[1]) : ids[0];
    return (schedule.kind === 'together' ? named : moving) ?? `instance ${node}`;
  };
  return new Map(
    steps.map((step) => {
      const call = inTransactions.get(connectionOf(step)) ?? callOf(step);
      inTransactions.set(connectionOf(step), step.isInTransaction ? call : undefined);
      return [step, call];
    }),
  );
}
