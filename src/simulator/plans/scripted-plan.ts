/** The plan of a run that is meant to be looked at: only scripted faults and operations, exact clocks, and slow, reliable links. */
import type { Fault, ScriptedOperation } from '../../verdicts/scenario/index.ts';
import type { Settings, Subject } from '../definition/subject.ts';
import type { MessageFault, Plan } from './plan.ts';
import { withScript } from './script.ts';

export interface Script {
  readonly seed: number;
  readonly nodes: number;
  readonly durationMs: number;
  readonly settings: Settings;
  readonly faults: readonly Fault[];
  readonly operations: readonly ScriptedOperation[];
  readonly messageFaults: readonly MessageFault[];
}

/** Links that lose, repeat and reorder nothing. */
export const reliableLinks = (minUs: number, maxUs: number): Plan['links'] => ({
  minUs,
  maxUs,
  tailPpm: 0,
  tailUs: 0,
  lossPpm: 0,
  duplicatePpm: 0,
  reorderPpm: 0,
});

/**
 * The run goes on after a violation. `linkUs` is the least and the most time of a message between servers.
 * @throws LC_SCENARIO for an operation that the protocol does not have
 */
export function scriptedPlan(subject: Subject, script: Script, linkUs: readonly [number, number] = [55_000, 90_000]): Plan {
  const plan: Plan = {
    seed: script.seed,
    nodes: script.nodes,
    clients: 0,
    durationMs: script.durationMs,
    settings: script.settings,
    links: reliableLinks(...linkUs),
    clientLinks: reliableLinks(4000, 6000),
    disk: { syncMinUs: 1000, syncMaxUs: 4000 },
    clockOffsetUs: 0,
    clockDriftPpm: 0,
    workload: {
      keys: 1,
      thinkMinUs: 1,
      thinkMaxUs: 1,
      readPpm: 0,
      casPpm: 0,
      adminPpm: 0,
      staleReads: false,
      operations: 0,
      placement: 'pinned',
      keyOrder: 'uniform',
    },
    faults: script.faults,
    messageFaults: script.messageFaults,
    afterViolation: 'continue',
    encoded: false,
    liveness: null,
  };
  return withScript(subject, plan, script.operations);
}
