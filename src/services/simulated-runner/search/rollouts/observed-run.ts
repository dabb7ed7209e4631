/** Runs a plan with releases only to see what they do. Neither `check` nor the oracle judges it. */
import { type Plan, type Subject, simulate } from '../../../../simulator/index.ts';
import type { CheckedService } from '../../../definition/index.ts';
import { NodeOfProgram } from '../../run/node-of-program.ts';
import type { Subjects } from '../../run/operations/subject.ts';
import { type Behaviour, behaviourOf } from '../../run/rollout/oracle/behaviour.ts';
import type { RolloutLog } from '../../run/rollout/oracle/log.ts';
import type { Rollout } from '../../run/rollout/rollout.ts';
import { violationsOf } from '../../run/violations.ts';
import { Kernel } from '../../runtime/network/kernel.ts';
import { type Life, refusal, sleep } from '../../runtime/process/life.ts';
import { readColumns } from './migration-checks.ts';

export interface Observed {
  readonly behaviour: Behaviour;
  readonly log: RolloutLog;
  readonly stepsMs: ReadonlyMap<string, number>;
  readonly violations: number;
  /** The instances that have ended as jobs. */
  readonly jobs: readonly string[];
  /** At the end of the run. Null: they were not asked for, or the rollout did not get to its end. */
  readonly columns: readonly string[] | null;
}

export interface ObserveOptions {
  /** The run ends this long after its last operation and its last step. */
  readonly settleMs: number;
  readonly readsColumns?: boolean;
}

const POLL_MS = 100;
const A_DAY_MS = 86_400_000;

/** Call it within a turn. */
export function observe(program: CheckedService, { subject, currentRun }: Subjects, plan: Plan, options: ObserveOptions): Observed {
  const watcherId = plan.nodes + plan.clients + 1;
  let columns: Observed['columns'] = null;
  const watch = async (life: Life): Promise<void> => {
    const rollout = currentRun().rollout as Rollout;
    const hasBegunAll = (): boolean =>
      rollout.stepsBegun === plan.faults.length && rollout.log.operations.length === plan.workload.operations;
    while (!hasBegunAll() || !rollout.isOver) await sleep(life, POLL_MS);
    await sleep(life, options.settleMs);
    if (options.readsColumns === true && !rollout.isAborted) columns = await readColumns(program);
  };
  const stop = (): void => currentRun().production?.effects.controls.stop();
  const observing: Subject = {
    ...subject,
    healed: () => 0,
    client(id, ...rest) {
      if (id !== watcherId) return subject.client(id, ...rest);
      const start = (life: Life): void => void watch(life).then(stop, stop);
      return new NodeOfProgram({ id, name: 'a client of the test', env: {}, ...currentRun().network, kernel: new Kernel(), start });
    },
  };
  const result = simulate(observing, { ...plan, clients: plan.clients + 1, durationMs: A_DAY_MS });
  const refused = refusal();
  if (refused !== null) throw refused;
  const run = currentRun();
  const { log, durationsMs } = run.rollout as Rollout;
  return {
    behaviour: behaviourOf(log, run),
    log,
    stepsMs: durationsMs,
    violations: violationsOf(result).length,
    jobs: run.instanceIds.filter((id) => run.hasFinished(id)).map((id) => run.servers[id - 1] as string),
    columns,
  };
}
