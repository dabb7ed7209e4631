/** Adds the user's election function to the partitions of the split-brain tests. Without reads and writes, it is their only evidence. */
import type { Scenario } from '../../../verdicts/scenario/index.ts';
import { buildView } from '../../../verdicts/trace/index.ts';
import { pause } from '../system/pause.ts';
import { awaitLeader, ElectionObserver } from './election-observer.ts';
import { throwIfAborted } from './live-run.ts';
import { withoutOperations } from './skip-reasons.ts';
import { perform, type RunRequest, type TargetRun, type ValidationTarget } from './target.ts';
import type { UserContext } from './user-calls.ts';
import type { UserNetwork } from './user-network.ts';

/** The longest extension of a partition, by what it waits for. */
const extensionMs = { election: 60_000, 'step-down': 10_000, answer: 10_000 } as const;
const times = { checkMs: 100, recoveryMs: 2000 } as const;

export function withElections(target: ValidationTarget, context: UserContext, network: UserNetwork): ValidationTarget {
  const { signal } = context;
  const hasOperations = withoutOperations(target) === null;

  async function partitionWithoutClients({ faults }: Scenario, request: RunRequest, observer: ElectionObserver): Promise<TargetRun> {
    let undecided: string | null;
    try {
      undecided = await network.inject(faults);
      if (undecided === null) await pause(faults[0]?.forMs ?? 0, signal);
      const plannedEndMs = performance.now();
      const mayExtend = undecided === null && request.awaitFailover === true;
      while (mayExtend && observer.awaited !== null && performance.now() < plannedEndMs + extensionMs[observer.awaited]) {
        if (signal.aborted || network.mayHaveExpired) break;
        await pause(times.checkMs, signal);
      }
    } finally {
      await network.heal();
    }
    await pause(times.recoveryMs, signal);
    throwIfAborted(signal);
    return { trace: buildView([]), violation: null, undecided };
  }

  return {
    ...target,
    async perform(scenario, request) {
      const [cut] = scenario.faults;
      const isSplitTest = scenario.checks.some(({ check }) => check === 'split-brain');
      if (!isSplitTest || cut?.fault !== 'partition' || cut.shape !== 'groups') return perform(target, scenario, request);
      throwIfAborted(signal);
      const observer = new ElectionObserver(context, network, cut.groups);
      await observer.prepare();
      throwIfAborted(signal);
      network.observer = observer;
      try {
        const run = await (hasOperations ? perform(target, scenario, request) : partitionWithoutClients(scenario, request, observer));
        return { ...run, elections: observer.result() };
      } finally {
        network.observer = null;
      }
    },
    async leader() {
      throwIfAborted(signal);
      return (hasOperations ? await target.leader?.() : null) ?? (await awaitLeader(context)) ?? null;
    },
  };
}
