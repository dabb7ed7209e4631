/** For tests of `examples/raft-service`: one run of it, also with settings that take away what it needs. */
import { pathToFileURL } from 'node:url';
import { drawProgramPlan, inTurn, type ProgramDefinition, simulatedProgram } from 'lightcone/programs';
import { simulate } from 'lightcone/simulator';
import definition from '../../examples/raft-service/program.ts';
import { root } from '../../tools/modules.ts';

const base = pathToFileURL(`${root}/examples/raft-service/`);

export type Setting = { readonly FSYNC?: 'off'; readonly READS?: 'memory' };

/** What the run of this seed violates, or null. */
export function violationAt(seed: number, setting: Setting = {}): Promise<string | null> {
  const { env } = definition;
  const own: ProgramDefinition['env'] = (...where) => ({ ...(typeof env === 'function' ? env(...where) : env), ...setting });
  const { program, subject } = simulatedProgram({ ...definition, env: own }, 'program.ts', base);
  return inTurn(() => simulate(subject, drawProgramPlan(subject, seed, program.nodes, program.faults)).violation?.message ?? null);
}
