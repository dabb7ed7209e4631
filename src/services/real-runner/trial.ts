/** The trial run of `init program`: starts a program on real processes, and lets a function use it, or runs each operation once. */
import { rehearseOperations } from '../experiments/index.ts';
import type { RealProgram } from './program.ts';
import type { RealTrial, RunOptions, TrialListener } from './results.ts';
import { RealRunner } from './run/runner.ts';
import { Session } from './run/session.ts';

/** Background work may call a host too. */
const SETTLE_MS = 50;

async function runTrial<T>(session: Session, finish: () => T | Promise<T>): Promise<RealTrial<T>> {
  const observed = () => ({
    origins: [...session.outside.unknownOrigins].toSorted(),
    postgresName: session.deployment.servers.get('postgres')?.wantedName,
  });
  try {
    await session.open();
    return { value: await finish(), ...observed() };
  } catch (error) {
    return { error, ...observed() };
  } finally {
    await session.close();
  }
}

/** Runs `work` in the place of `prepare`. */
export function tryProcesses<T>(
  program: RealProgram,
  options: RunOptions,
  work: (context: object) => Promise<T>,
  listener: TrialListener,
): Promise<RealTrial<T>> {
  let value: T;
  const prepare = async (context: object): Promise<void> => {
    value = await work(context);
  };
  const session = new Session({ ...program, prepare }, options);
  session.onAnswer = () => {
    for (const line of session.deployment.instances.flatMap(({ output }) => output.take())) listener.onPrinted(line);
  };
  return runTrial(session, () => value);
}

/** The value says why an operation was not acknowledged, by its name. */
export function tryOperationsOnProcesses(program: RealProgram, options: RunOptions): Promise<RealTrial<ReadonlyMap<string, string>>> {
  const [session, startMs] = [new Session(program, options), Date.now()];
  return runTrial(session, async () => {
    await session.watchContents();
    const runner = new RealRunner(session, startMs);
    const errors = new Map<string, string>();
    const rehearsal = { operations: Object.keys(program.operations), instance: runner.frontCount - 1, settleMs: SETTLE_MS };
    await runner.run(rehearseOperations(rehearsal, errors), () => true);
    return errors;
  });
}
