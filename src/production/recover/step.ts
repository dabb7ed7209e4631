/** What a system gives the executor: a way to read its situation, and the steps of a plan. */
import { LightconeError } from '../../base/core/index.ts';
import type { PlanInput } from '../plan/index.ts';
import type { ReplicationGraph, WatchedSystem } from '../watch/index.ts';
import type { HostAction } from './host-commands.ts';
import type { RecoveryPlan } from './plan.ts';
import type { SavedFiles } from './saved-files.ts';
import type { Situation } from './situation.ts';

export interface Conflict {
  /** The table or database. */
  readonly place: string;
  readonly key: string;
  readonly reason: string;
}

/** A row or key as the review shows it. A side that does not have it is null. */
export interface ShownWrite {
  readonly place: string;
  readonly key: string;
  readonly change: string;
  /** Null: it is held back only because of the other writes of its transaction. */
  readonly conflict: string | null;
  readonly loser: { readonly [field: string]: string | null } | null;
  readonly winner: { readonly [field: string]: string | null } | null;
}

/** A transaction that is in conflict, or several that can only be put back together. */
export interface HeldTransaction {
  /** "Transaction 812, committed at ..." */
  readonly title: string;
  readonly reason: string;
  /** Some of its writes, with those in conflict first. */
  readonly writes: readonly ShownWrite[];
  readonly writeCount: number;
}

/** All data of a loser. */
export interface SavedCopy {
  readonly node: string;
  /** The folder or file to show to a person. Like `files`, it is relative to the recovery's folder. */
  readonly path: string;
  /** Every file that belongs to the copy. */
  readonly files: readonly string[];
}

/** The result of saving one loser. The review shows it. */
export interface SavedWrites {
  readonly node: string;
  /** For each table or database that has any, the number of writes of each kind. */
  readonly counts: readonly { readonly place: string; readonly writes: { readonly [kind: string]: number } }[];
  readonly conflicts: number;
  /** The first few of them. */
  readonly examples: readonly Conflict[];
  /** The first few transactions that are held back. A journal of an earlier release has only `examples`. */
  readonly held?: readonly HeldTransaction[];
  /** How many transactions the loser committed since the fork, and how many of them are held back. */
  readonly transactions?: { readonly all: number; readonly held: number };
  /** What could not be saved write by write, and so is only in the full copy. */
  readonly gaps: readonly string[];
  /** Relative to the recovery's folder, each with what a person does with it. */
  readonly files: readonly { readonly path: string; readonly use: string }[];
}

/** What a wait still lacks. `remaining` counts the work that is left, such as bytes, in one unit for the whole wait. */
export type Pending = string | { readonly text: string; readonly remaining: number };
export type Check = () => Promise<true | Pending>;

/** The shell's operators in a printed command. No real argument contains a NUL. */
export const AND_THEN = '\0&&';
export const WITH_INPUT = '\0<';

export interface StepContext {
  readonly files: SavedFiles;
  /** Aborts on Ctrl-C. */
  readonly signal: AbortSignal;
  /** Stores a JSON value in the journal before it returns. It must hold no secret. A later value replaces an earlier one. */
  remember(key: string, value: unknown): void;
  recall<T>(key: string): T | undefined;
  /** An empty folder for what this step saves of a server, relative to `files`. It is never that of an earlier, complete save. */
  folderToSave(node: string): string;
  /** Records what was saved. From then on, no step that discards data runs unless these files are intact. */
  reportSaved(saved: SavedWrites): void;
  /** Records a copy whose contents the step has verified. No step discards data unless each loser has one, and it is intact. */
  reportCopy(copy: SavedCopy): void;
  /** Whether a copy of this loser was recorded by an earlier step. */
  hasRecordedCopy(node: string): boolean;
  /**
   * Throws LC_RECOVERY if a saved file or a copy has changed. The executor calls it before a step that discards data begins. A step
   * that is resumed calls it if the data are still there.
   */
  verifySaved(): Promise<void>;
  /** Prints a line, which the review shows too. */
  say(text: string): void;
  /** Throws LC_INTERRUPTED after Ctrl-C, so long loops call it. */
  progress(text: string): void;
  /**
   * Polls until `check` returns true. Throws LC_TIMEOUT after the time of `--wait`, which only a new minimum of `remaining` restarts.
   * A ServerError counts as pending.
   */
  until(what: string, check: Check): Promise<void>;
  /** Prints the commands and then `fallback`, and polls until a person has run them. */
  askOperator(request: string, commands: readonly (readonly string[])[], check: Check, fallback?: string | null): Promise<void>;
  /** Whether the user's configuration has this command. */
  hasHostCommand(node: string, action: HostAction): boolean;
  /**
   * Runs the configured command, with `{name}` in its arguments replaced by `values`. After a resume it waits for a command that is
   * still running, and does not repeat one that has succeeded. Throws an error that `isFailedCommand` recognises.
   */
  runHostCommand(node: string, action: HostAction, values?: { readonly [name: string]: string }): Promise<void>;
  /** Whether this command was ever started in this recovery, whatever became of it. */
  hasStartedHostCommand(node: string, action: HostAction): boolean;
  /** Counts a command that has ended as failed, so that `runHostCommand` runs it again. */
  forgetHostCommand(node: string, action: HostAction): void;
}

export interface Step {
  /** Unique in its plan: `fence 10.0.0.2:5432`. */
  readonly id: string;
  /** What it does, as an instruction. */
  readonly title: string;
  /**
   * - `irreversible`: once it has begun, nothing before it can be undone.
   * - `unneeded`: it changes nothing that would have to be taken back.
   * - `resumesAutomation`: the undo lets the automation discard the loser's writes, so it runs only if asked for separately.
   */
  readonly undo:
    | 'irreversible'
    | 'unneeded'
    | { readonly title: string; readonly resumesAutomation?: true; run(context: StepContext): Promise<void> };
  /** It discards the loser's data, so the saved files and the copies are verified first. */
  readonly discards?: true;
  /** It may have been killed at any point before, so it begins by finding out what is left to do. */
  run(context: StepContext): Promise<void>;
}

/** Thrown by a step that finds the result of an earlier one outdated. That step, and all after it, run again. */
export class Redo extends Error {
  readonly step: string;

  constructor(step: string, reason: string) {
    super(reason);
    this.step = step;
  }
}

/** A server did not answer, or refused a command. `reason` is the system's own code. */
export class ServerError extends LightconeError {
  readonly reason: string;

  constructor(node: string, reason: string, text: string) {
    super('LC_ENVIRONMENT', `${node}: ${text}`, { node });
    this.reason = reason;
  }
}

export const ignoringServer = (error: unknown): null | Promise<never> => (error instanceof ServerError ? null : Promise.reject(error));

export interface Assessment extends Situation {
  /** Reasons why `--apply` would be refused, each with what to do. */
  readonly obstacles: readonly string[];
  /** The same for what is an obstacle only if a certain side is kept, by that side's node. */
  readonly obstaclesIfKept?: { readonly [node: string]: readonly string[] };
  /** The estimated size of the copy and the saved writes of each side, by its node. The plan compares it with the free space. */
  readonly bytesToSave?: { readonly [node: string]: number };
  /** What a person should know before applying. */
  readonly notes: readonly string[];
}

/** The quorum settings as they were, and as they would have prevented the split brain. `plan audit` judges both. */
export interface Prevention {
  readonly advice: readonly string[];
  readonly found: PlanInput;
  readonly proposed: PlanInput;
}

/** The servers at the given addresses. Nothing else is ever contacted. Errors are LightconeErrors without secrets. */
export interface RecoverableCluster {
  /** The system of `watch` that reads these servers. */
  readonly system: WatchedSystem;
  /** `HOST:PORT` of every address. */
  readonly nodes: readonly string[];
  look(): Promise<ReplicationGraph>;
  /** Polls the failover manager, for systems whose `look` does not include it. */
  lookAtAutomation?(): Promise<ReplicationGraph>;
  /** Only reads. Throws LC_RECOVERY if there is nothing to recover, or if the sides are unclear. */
  assess(graph: ReplicationGraph): Promise<Assessment>;
  /** A pure function of the plan. The executor adds a last step, which waits until `watch` finds the cluster healthy. */
  steps(plan: RecoveryPlan): readonly Step[];
  /** Takes a lock at the servers that ends with this process. Throws LC_RECOVERY if another recovery has it. */
  lock(plan: RecoveryPlan): Promise<void>;
  /**
   * What makes the plan unsafe by now, or null. It is asked before each step and after a save. `saved` are the losers saved so far, and
   * `isIrreversible` says that the plan can no longer be undone.
   */
  changeSince(plan: RecoveryPlan, graph: ReplicationGraph, saved: readonly string[], isIrreversible: boolean): string | null;
  prevention(plan: RecoveryPlan, recall: StepContext['recall']): Prevention;
  close(): Promise<void>;
}
