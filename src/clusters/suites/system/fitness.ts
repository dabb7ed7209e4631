/** Checks whether a system supports a scenario, before anything is started. */
import { LightconeError } from '../../../base/core/index.ts';
import { type FaultKind, faultKinds, type Scenario } from '../../../verdicts/scenario/index.ts';
import type { System } from '../../adapters/index.ts';
import { refuseUnsupported, unsupported } from '../../nemesis/index.ts';

/** Throws LC_FAULT_UNSUPPORTED for a fault that the links of this run do not support. */
export function checkLinks(lacks: readonly FaultKind[], { faults }: Scenario): void {
  refuseUnsupported(
    faults,
    unsupported(
      faults,
      faultKinds.filter((kind) => !lacks.includes(kind)),
    ),
  );
}

/**
 * Throws LC_SCENARIO (workload, nodes) or LC_FAULT_UNSUPPORTED. For an attached cluster, another module checks the
 * faults, and the number of nodes is given.
 */
export function checkFits({ name, capabilities, workloads = [] }: System, scenario: Scenario, attached = false): void {
  const { kind } = scenario.workload;
  const can = new Set([...Object.keys(capabilities.workloads), ...workloads.map((workload) => workload.name)]);
  if (!can.has(kind)) {
    throw new LightconeError(
      'LC_SCENARIO',
      `${name} has no clients for the workload ${JSON.stringify(kind)}; it has: ${[...can].join(', ')}`,
      { kind },
    );
  }
  if (scenario.roundTrips !== undefined)
    throw new LightconeError(
      'LC_SCENARIO',
      '`roundTrips` are for the simulator: a real system runs on this machine; a fault of kind delay can slow its links',
      {
        path: 'roundTrips',
      },
    );
  if (attached) return;
  const [min, max] = capabilities.nodes;
  const count = scenario.nodes.length;
  if (count < min || count > max)
    throw new LightconeError('LC_SCENARIO', `${name} runs with ${min === max ? min : `${min} to ${max}`} nodes, not with ${count}`, {
      count,
    });
  for (const fault of scenario.faults) {
    if (fault.optional === true || capabilities.faults.includes(fault.fault)) continue;
    const can = capabilities.faults.length === 0 ? 'it knows none' : `it knows: ${capabilities.faults.join(', ')}`;
    throw new LightconeError('LC_FAULT_UNSUPPORTED', `the fault ${fault.fault} cannot be carried out on ${name}; ${can}`, {
      fault: fault.fault,
    });
  }
}
