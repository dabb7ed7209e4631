/** The previous release of a program, ready to run. */
import type { CheckedOperations, CheckedService } from '../../../definition/index.ts';

export interface PreviousRelease {
  /** For the output: `main (3f2a1bc)`, or the folder as it was given. */
  readonly label: string;
  /** The commit of a git ref. Null for a folder. */
  readonly commit: string | null;
  /** Real absolute paths. `previous` is to that release what `current` is to the working tree. */
  readonly folders: { readonly previous: string; readonly current: string };
  /**
   * The definition, with the paths of its entries, working directories, env files and `setup` in the previous release. It has the same
   * instances and databases. A step of `setup` whose path that release lacks is left out.
   */
  readonly program: CheckedService;
  /** The services that the previous release does not have. Their instances in `program` must not be started. */
  readonly newServices: readonly string[];
  /** What the output says about it, such as that it shares the installed packages. */
  readonly lines: readonly string[];
}

/** A program with `previous` is rolled out over that release. */
export type UpgradedProgram = CheckedOperations & {
  readonly previous?: PreviousRelease;
  /** The steps of `upgradeFrom.migrate`. */
  readonly migrateSteps?: CheckedService['setupSteps'];
};

export const describeRelease = ({ label, lines }: PreviousRelease): string => [`previous release: ${label}.`, ...lines].join(' ');
