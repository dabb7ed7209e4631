/** Checks the `faults` of a program. */
import { allProgramFaults, type ProgramFault } from '../simulated-runner/faults/kinds.ts';
import { refuseDefinition } from './deployment.ts';

export function checkedFaults(faults: unknown, source: string): readonly ProgramFault[] {
  if (!Array.isArray(faults)) return refuseDefinition(source, '`faults` must be a list');
  const strange = faults.findIndex((fault) => !allProgramFaults.includes(fault));
  if (strange < 0) return faults;
  return refuseDefinition(source, `\`faults\` does not know ${JSON.stringify(faults[strange])}; there are: ${allProgramFaults.join(', ')}`);
}
