/**
 * The control for the probe. Some services refuse with a server error, as when a key is taken or the stock is sold out. So before
 * the probe blames an operation, a run without faults and without overlap has to show that the operation can be repeated.
 */

import type { Plan, PlannedOperation } from '../../../../simulator/index.ts';
import { settingsOf, withSettings } from '../../run/settings.ts';
import { inTurn } from '../../run/simulation.ts';
import { surviving } from '../../run/violations.ts';
import { failingOperations } from '../endings.ts';
import { invocationOf } from '../plans/invocation.ts';
import { ownOperationsOf, type SearchedProgram } from '../searched-program.ts';
import { ControlRuns } from './control-runs.ts';

/** More operations than any seed has. */
const REPETITIONS = 70;
const GAP_MS = 200;
/** After the last operation has begun, for each one. The only client runs them one after the other, and may fall behind. */
const LONGEST_DELAY_MS = 2000;

/** All operations in turn, then `name` after each other one, then `name` alone. */
function controlRounds(operations: readonly string[], name: string): readonly (readonly string[])[] {
  return [
    ...Array.from({ length: Math.ceil(REPETITIONS / operations.length) }, () => operations),
    ...operations.filter((other) => other !== name).map((other) => [other, name]),
    ...Array.from({ length: operations.length === 1 ? 0 : REPETITIONS }, () => [name]),
  ];
}

function controlPlan(calm: Plan, rounds: readonly (readonly string[])[]): Plan {
  const startMs = calm.readyMs ?? settingsOf(calm).startMs;
  const planned = rounds
    .flatMap((names, index) => names.map((f) => ({ f, round: index + 1 })))
    .map(({ f, round }, index): PlannedOperation => {
      const atUs = (startMs + index * GAP_MS) * 1000;
      return { atUs, client: 1, f: 'call', key: round, value: index + 1, expected: null, op: invocationOf(f, round) };
    });
  return surviving({
    ...withSettings(calm, { lastRound: 0 }),
    durationMs: startMs + planned.length * (GAP_MS + LONGEST_DELAY_MS),
    workload: { ...calm.workload, operations: planned.length, planned },
  });
}

/** Whether the operation ends with a server error or a timeout when it is merely repeated. */
export async function failsWithoutFaults(simulated: SearchedProgram, nodes: number, name: string): Promise<boolean> {
  const rounds = controlRounds(Object.keys(ownOperationsOf(simulated)?.operations ?? {}), name);
  const calm = await inTurn(() => simulated.plan?.(1, nodes, []) as Plan);
  const { run } = await new ControlRuns({ ...simulated.subject, healed: () => 0 }).run(controlPlan(calm, rounds));
  return failingOperations(run).includes(name);
}
