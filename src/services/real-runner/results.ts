/** What a search on real processes is asked to do, and what it gives. */
import type { ThreadScript } from '../../base/node/thread-pool.ts';
import type { ComparisonCoverage, ComparisonOptions, ComparisonResult, DescribedFinding } from '../race-search/index.ts';
import type { Refusal } from './fence/refusals.ts';
import type { DatabaseName, RealProgram } from './program.ts';
import type { Page } from './run/first-page.ts';
import type { SetupStore } from './run/saved-setup.ts';

export interface WrittenFile {
  readonly path: string;
  /** Where its bytes can be read until the session ends. */
  readonly source: string;
}

export interface RunOptions {
  /** False only with `--no-fence`. */
  readonly isFenced: boolean;
  /** Puts the services and servers on a clock that skips waits, where that is possible. */
  readonly skipsTime?: boolean | undefined;
  /** True with `--quick`, which shortens the search. */
  readonly quick?: boolean | undefined;
  /** Ends all waiting. The processes, databases and folders are removed in any case. */
  readonly signal?: AbortSignal | undefined;
  /** Keeps the result of `setup`. Absent: each reset runs `setup` again. */
  readonly setupStore?: SetupStore | undefined;
  /** Gets what is being waited for, such as `setup: python3 manage.py migrate`. */
  onStep?(text: string): void;
  /** Gets a sentence that the user should see at once, such as that a folder is read-only. */
  onNotice?(text: string): void;
  /** For a trial: gets an error that a command has printed, while that command still runs. */
  onStartError?(line: string): void;
  /** For a recording in the fence: gets the files that were written while the `client` ran. */
  onClientFiles?(files: readonly WrittenFile[]): void;
}

export interface ParallelOptions {
  /** Undefined: as many as the cores, the memory and the remaining work justify. */
  readonly workers: number | undefined;
  /** The thread loads the same program, and calls `serveSession`. */
  readonly thread: ThreadScript;
  onFewerWorkers(reason: string): void;
}

/** A statement or outside call in the run of a finding. */
export interface TimelineStep {
  /** @internal Its role in the cycle of the cause. */
  readonly role?: 'first' | 'rival' | 'harmful' | undefined;
  readonly instance: string;
  /** The operation of the call that took it. Null for background work. */
  readonly operation: string | null;
  /** Tells the calls of one operation apart. */
  readonly call?: string | undefined;
  readonly text: string;
  /** Such as `shop/views.py:31`, or a controller and its action. Null if it is not known. */
  readonly source: string | null;
  /** Its answer was held or lost, or its process was killed. */
  readonly isHit: boolean;
  /** For a timeline that has to be shortened: 2 for a write of the damaged data, 1 for a read of it or another write, and otherwise 0. */
  readonly relevance: number;
}

export interface RealFinding extends DescribedFinding {
  /** Of `tried` runs of its experiment, `seen` gave the finding. */
  readonly repeats: { readonly seen: number; readonly tried: number };
  /** In the order of the answers, without polls and driver housekeeping. */
  readonly timeline: readonly TimelineStep[];
  /** Present for a request of the project's tests. True: it was raced in the test's own process, with the mocks of that test. */
  readonly isInTestProcess?: boolean;
}

export interface RealResult extends ComparisonResult<RealFinding> {
  /** Such as `PostgreSQL 15.8`. */
  readonly servers: readonly string[];
}

export interface SearchOptions extends RunOptions, Omit<ComparisonOptions, 'onFinding'> {
  /**
   * If it is present, the search ends as soon as a service opens SQLite. It then begins again with the fewer instances of the returned
   * program.
   */
  readonly shrinkForSqlite?: (() => RealProgram) | undefined;
  /** Called after each experiment. False ends the search. */
  onProgress?(coverage: ComparisonCoverage): boolean;
  /** The time until `signal` ends the search. The last part is reserved for confirming findings. */
  timeLeftMs?(): number;
  /** Called when a finding, also an accepted one, is found, confirmed or renamed. `sofar` is the result if the search ended now. */
  onFinding?(finding: RealFinding, sofar: RealResult): void;
  /** Asked when the search has ended, and after each experiment that tries a remedy. Absent: no remedy is tried. */
  readonly triesRemedies?: () => boolean;
  /** Absent: one worker. */
  readonly parallel?: ParallelOptions | undefined;
}

/** What the fence has shown of a trial. */
export interface StartFacts {
  /** The databases to which the services or the commands of `setup` have logged in. */
  readonly connected: readonly DatabaseName[];
  /** The SQLite files that the services have opened for writing. */
  readonly sqliteFiles?: readonly string[];
  readonly hasServiceConnected: boolean;
  readonly refusals: readonly Refusal[];
  /** Null if there was no answer. */
  readonly page: Page | null;
  /** The error that the service has printed for that page. */
  readonly pageError?: string | undefined;
  /** The port of that page, if the service has several and it is not `PORT`. */
  readonly port?: number | undefined;
}

/** An error of the run is part of the result. */
export type RealTrial<T> = ({ readonly value: T } | { readonly error: unknown }) & {
  /** The outside hosts without a stub that the services called. */
  readonly origins: readonly string[];
  /** The `wantedName` of PostgreSQL. */
  readonly postgresName?: string | undefined;
  readonly facts?: StartFacts | undefined;
};

export interface TrialListener {
  /** Gets what a service prints. */
  onPrinted(text: string): void;
}
