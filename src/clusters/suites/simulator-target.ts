/** Lets the validation suite test a simulated cluster. */
import { checkFields, type OptionFields } from '../../base/core/index.ts';
import { delayMs, runScenario, type Subject, syncMs } from '../../simulator/index.ts';
import type { Timing, ValidationTarget } from './validate/index.ts';

/** The timing of the built-in Raft with its default settings. */
const raftTiming = { heartbeatMs: 50, electionTimeoutMaxMs: 600 };

const TIMING_FIELDS: OptionFields<Timing> = {
  delayMaxMs: 'refuse',
  heartbeatMs: 'refuse',
  electionTimeoutMaxMs: 'refuse',
  syncMaxMs: 'refuse',
};

/**
 * `subject` on `nodes` simulated nodes `node-1`, `node-2`, ...
 * @param tolerates the failures that the protocol promises to survive
 * @param timing of the protocol, if it differs from Raft's: the interval of its heartbeats, and the time to detect and
 * repair a failure
 */
export function simulatorTarget(
  subject: Subject,
  nodes: number,
  tolerates: 'crashes' | 'lies',
  timing: Partial<Timing> = {},
): ValidationTarget {
  checkFields('simulatorTarget', timing, TIMING_FIELDS);
  return {
    name: `${subject.name} (simulated, ${nodes} nodes)`,
    scenarioTarget: subject.name,
    nodes: Array.from({ length: nodes }, (_, i) => `node-${i + 1}`),
    tolerates,
    timing: {
      delayMaxMs: delayMs.max,
      syncMaxMs: syncMs.max,
      ...raftTiming,
      ...timing,
    },
    virtualTime: true,
    // The suite counts and times exactly the operations that it names, so there are no final questions.
    run: (scenario) => Promise.resolve(runScenario(scenario, subject, false).trace),
    judge(scenario) {
      const { trace, result } = runScenario(scenario, subject, false);
      return Promise.resolve({ trace, violation: result.violation?.message ?? null });
    },
  };
}
