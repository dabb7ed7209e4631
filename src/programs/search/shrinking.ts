/** Shrinks the failing run of a program. */
import { makeSmall, type SmallFailure } from '../../runner/index.ts';
import { type Failure, failsAlike, type RunResult } from '../../simulation/index.ts';
import { signatureOf } from '../operations/final-check.ts';
import { takeRefusal } from '../process/life.ts';
import { inTurn, type SearchedProgram, type SimulatedProgram } from '../run/simulation.ts';

/** The limit for shrinking a failure, about half a minute. */
const SHRINK_STEPS = 60_000;

/** Shrinks a failing run. A smaller run does not count if it lacks something that the program needs, such as a node named in `env`. */
export const smallFailure = ({ subject }: SimulatedProgram | SearchedProgram, failure: Failure): Promise<SmallFailure> => {
  const { violation, acknowledged } = failure.result;
  const alike = failsAlike(violation?.invariant ?? '');
  // Another assertion of `check` is another failure, and with no operation left many a check fails.
  const isSameCheck = (result: RunResult): boolean =>
    subject.model !== null ||
    (signatureOf(result.violation?.message ?? '') === signatureOf(violation?.message ?? '') &&
      result.acknowledged >= Math.min(1, acknowledged));
  const fails = (result: RunResult): boolean => takeRefusal() === null && alike(result) && isSameCheck(result);
  return inTurn(() => makeSmall(subject, failure, { maxSteps: SHRINK_STEPS }, fails));
};
