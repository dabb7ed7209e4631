/** `--upgrade-from`, and what `simulate` says about the previous release of a program. */
import {
  describeRelease,
  ownOperationsOf,
  type PreviousRelease,
  type ReleaseOptions,
  type SearchedProgram,
} from '../../services/simulated-runner/index.ts';
import { type Arguments, usageError } from '../shell/arguments.ts';
import { wrapped } from '../shell/report.ts';
import type { Io } from '../shell/verb.ts';

/** Enough to stay unique in a large repository. */
const COMMIT_DIGITS = 12;

const previousOf = (simulated: SearchedProgram): PreviousRelease | undefined => ownOperationsOf(simulated)?.previous;

export function releaseAsked(args: Arguments): ReleaseOptions {
  const from = args.text('upgrade-from');
  // An unset variable in a CI job must not turn the rollouts off.
  if (from?.trim() === '') throw usageError('--upgrade-from is empty: give it a git ref, such as main, or a folder');
  return { from };
}

/** A branch may move, so threads get its commit. */
export function releaseForThreads(simulated: SearchedProgram, args: Arguments): ReleaseOptions {
  const previous = previousOf(simulated);
  return { from: previous?.commit ?? args.text('upgrade-from'), label: previous?.label };
}

/** The value of `--upgrade-from` in a command that repeats a run. */
export const releaseToRepeat = (simulated: SearchedProgram, args: Arguments): string | undefined =>
  previousOf(simulated)?.commit?.slice(0, COMMIT_DIGITS) ?? args.text('upgrade-from');

export function showRelease(io: Io, simulated: SearchedProgram): void {
  const previous = previousOf(simulated);
  if (previous !== undefined) io.out(wrapped(describeRelease(previous), '  ', io.width));
}

export function releaseJson(simulated: SearchedProgram): object {
  const previous = previousOf(simulated);
  if (previous === undefined) return {};
  const { label, commit, folders, newServices, lines } = previous;
  return { upgrade_from: { label, commit, folder: folders.previous, new_services: newServices, lines } };
}
