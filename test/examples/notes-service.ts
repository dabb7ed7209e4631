/** For tests: one run of `examples/notes-service`. In a process of its own, `notes-service.ts SEED [jitter]` prints what it hashes to. */
import { pathToFileURL } from 'node:url';
import definition from '../../examples/notes-service/program.ts';
import { drawProgramPlan, inTurn, seedsInThisThread, simulatedProgram } from '../../src/services/simulated-runner/index.ts';
import { simulate } from '../../src/simulator/index.ts';
import { root } from '../../tools/modules.ts';

const simulated = simulatedProgram(definition, 'program.ts', pathToFileURL(`${root}/examples/notes-service/`));

export function hashOfRun(seed: number): Promise<string> {
  const { program, subject } = simulated;
  return inTurn(() => simulate(subject, drawProgramPlan(subject, seed, program.nodes, program.faults)).hash);
}

const [, file, seed, how] = process.argv;
if (file === import.meta.filename) {
  const { unsteady } = await seedsInThisThread(simulated, { jitter: how === 'jitter' })({ firstSeed: Number(seed), seeds: 1 });
  console.log(unsteady === undefined ? await hashOfRun(Number(seed)) : 'differs when it is slowed down');
}
