/** Keeps the measured start of the services for later commands. No other preparing run is kept, because those call the user's functions. */
import type { Subject } from '../../../../simulator/index.ts';
import type { UpgradedProgram } from '../../run/releases/release.ts';
import type { RunOfProgram } from '../../run/run-of-program.ts';
import { keyOfProgram } from '../../run/setup/cache-key.ts';
import { shareSetup } from '../../run/setup/shared-setup.ts';
import { CachedResult, readLog } from '../../runtime/cache/results.ts';
import type { Start } from './measurements.ts';

interface StartToMeasure {
  readonly program: UpgradedProgram;
  readonly nodes: number;
  readonly subject: Subject;
  measure(): Start;
  currentRun(): RunOfProgram;
}

/** A stub or a function of `setup` can depend on anything, such as the date or a variable of its module. */
export function cachedStart({ program, nodes, subject, measure, currentRun }: StartToMeasure): Start {
  const hasPlainSetup = program.setupSteps === undefined || shareSetup(program) !== undefined;
  if (readLog() === null || !hasPlainSetup || program.mailHosts?.some(({ stub }) => stub !== null) === true) return measure();
  const cached = new CachedResult<Start>('start', () => [keyOfProgram(program, nodes, subject.engines), program.previous?.folders]);
  const known = cached.load();
  if (known !== undefined) return known.value;
  const start = measure();
  // With another order there were several runs, and only the last is at hand.
  if (start.serviceOrder === undefined && !currentRun().hasCalledStubs) cached.storeOfRuns(start);
  return start;
}
