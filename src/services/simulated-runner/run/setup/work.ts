/** What the steps of a setup are broken down into: processes that run one after another. */
import type { CheckedService } from '../../../definition/index.ts';
import type { Life } from '../../runtime/process/life.ts';

export type Environment = { readonly [name: string]: string };

export interface SetupProcess {
  readonly env: Environment;
  /** `promise`: it ends when `start` settles. `exit`: it ends as a process of Node.js does, with an exit code. */
  readonly endsBy: 'promise' | 'exit';
  start(life: Life): Promise<unknown>;
  /** It has not exited, but is ended because it no longer sends anything. */
  onSilence?(): void;
}

export interface Failure {
  /** Why the process failed, as an error or a sentence. */
  readonly reason: unknown;
  /** The last lines that it printed. */
  readonly log: readonly string[];
  readonly nextStep?: string | undefined;
  /** The tool would refuse a second attempt. */
  readonly isFinal?: boolean;
}

/** Yields each process to run, is told how that ended, and returns how the whole ended. Null is success. */
export type Work = Generator<SetupProcess, Failure | null, Failure | null>;

export interface RolloutShell {
  /** The same path in the release that has prepared the databases. */
  installedPathOf(path: string): string;
  /** Says what is left out. */
  note(text: string): void;
}

/** The state of the shell in which a command runs. */
export interface Shell {
  readonly program: CheckedService;
  readonly cwd: string;
  readonly env: Environment;
  /** The variables of the first service and the step. No env file replaces them, so a step and the services use the same database. */
  readonly fixed: ReadonlySet<string>;
  /** The files that are found in place of others: the first service's `envFile` as its `.env`. */
  readonly aliases: ReadonlyMap<string, string>;
  /** The number of scripts that have called each other to get here. */
  readonly depth: number;
  /** The folders of migrations that Lightcone has applied for a tool in any step, each with its database. */
  readonly done: Set<string>;
  /** Present if the command is a migration of a rollout, whose databases are in use. */
  readonly rollout?: RolloutShell | undefined;
  /** A script with the name of a seed has led here. */
  readonly isWithinSeed?: boolean;
  /** Adds to what the output says about the step. */
  note(text: string): void;
  /** Runs a text as the shell would. */
  runScript(text: string, shell: Shell): Work;
  /** Runs a program with its arguments. */
  runWords(words: readonly string[], shell: Shell): Work;
}

/** Stands in for a program that would start other processes. */
export type Launcher = (args: readonly string[], shell: Shell, name: string) => Work;

/** A command cannot be run in the simulation. */
export class CommandError extends Error {
  readonly nextStep: string;

  constructor(message: string, nextStep: string) {
    super(message);
    this.nextStep = nextStep;
  }
}
