/** The definition of a command, and of its surroundings: its arguments and `Io`. */
import type { Arguments } from './arguments.ts';

export interface Option {
  /** The name without dashes. */
  readonly name: string;
  readonly kind: 'flag' | 'integer' | 'text' | 'choice';
  /** The placeholder for the value in the help: `N`, `FILE`, `ID`. */
  readonly value?: string;
  /** The limits of an integer, both inclusive. */
  readonly min?: number;
  readonly max?: number;
  readonly choices?: readonly string[];
  /** The default value that the help shows. */
  readonly default?: string;
  /** What the option does. It ends with `; default: ...` if the default depends on something else. */
  readonly summary: string;
  /** Options that cannot be combined with this one. */
  readonly excludes?: readonly string[];
  /** True if the option may be given more than once. */
  readonly repeats?: boolean;
}

/** Options that apply to the same kinds of target. An option whose meaning depends on the target is in several groups. */
export interface OptionGroup {
  readonly heading: string;
  readonly options: readonly Option[];
}

export interface Positional {
  readonly name: string;
  /** What the help shows in place of the name, if the argument may be of several kinds. */
  readonly label?: string;
  readonly required: boolean;
  readonly choices?: readonly string[];
  /** The user may give a module of their own instead of one of the choices. */
  readonly orModule?: boolean;
  /** More than one may be given. Only for the last one. */
  readonly repeats?: boolean;
  readonly summary: string;
}

/** The part of a command that the general help shows. */
export interface ListedVerb {
  readonly name: string;
  /** The heading under which the help lists it. */
  readonly group: string;
  /** What the command does. */
  readonly summary: string;
}

/** A command that is loaded only when it is used. */
export interface VerbEntry extends ListedVerb {
  load(): Promise<Verb>;
}

export interface Verb extends ListedVerb {
  readonly positionals: readonly Positional[];
  readonly options: readonly Option[];
  /** How the help arranges the options. The default is one list. */
  readonly optionGroups?: readonly OptionGroup[];
  /** Commands to copy, each with its effect. */
  readonly examples: readonly (readonly [command: string, what: string])[];
  /**
   * Runs the command and returns the exit code. Throws a LightconeError for bad input, and one with LC_INTERRUPTED for
   * an interruption.
   */
  run(args: Arguments, io: Io): Promise<number>;
}

/** A message that GitHub shows on the page of a job, and at its line in a pull request. */
export interface Annotation {
  readonly level: 'error' | 'warning';
  readonly title: string;
  readonly message: string;
  /** The path begins at the root of the repository. */
  readonly place?: { readonly file: string; readonly line: number };
}

/** Markdown to append to the file of GITHUB_STEP_SUMMARY. */
export interface JobSummary {
  readonly path: string;
  readonly markdown: string;
}

/** All that a command still has to print and write, as finished text. */
export interface PendingReport {
  readonly output: readonly { readonly stream: 'out' | 'err'; readonly text: string }[];
  readonly files: readonly { readonly path: string; readonly content: string }[];
  readonly annotations?: readonly Annotation[];
  readonly summary?: JobSummary | undefined;
  readonly exit: number;
}

/** The surroundings of a command. Tests provide their own. */
export interface Io {
  /** Prints one or more lines of the result. */
  out(text: string): void;
  /** Prints a line of diagnostics. */
  err(text: string): void;
  /** Shows the progress: on a terminal as a line that is redrawn, elsewhere as a plain line every ten seconds. */
  progress(text: string): void;
  /** Like `progress`, but repeated with its duration until the next phase, so that the command is never silent for ten seconds. */
  phase?(text: string): void;
  /**
   * Sets the report that is delivered when the command ends, however it ends. Null withdraws it. Absent if the command has no
   * thread of its own: it then calls `deliverReport` itself.
   */
  handOver?(report: PendingReport | null): void;
  /** Ends the command's thread soon after the process has run this long. Returns that limit as a value of `nowMs`. */
  endAfter?(limitMs: number): number;
  /** `aborted` is true as soon as the user presses Ctrl-C, even in the middle of a search. */
  readonly signal: { readonly aborted: boolean };
  /** The same for whoever waits: it wakes them at once, but only between two pieces of work. */
  readonly interruption: AbortSignal;
  /** Throws LC_INTERRUPTED with `sofar` after the user has pressed Ctrl-C. For commands without a summary of their own. */
  breathe(sofar: () => string): void;
  /** The wall clock in milliseconds, only for progress and durations. */
  nowMs(): number;
  /** The maximum width of a line of the result, in columns. */
  readonly width: number;
  /** The same for a report of `check`. Infinity if the output is not a terminal, because scripts search it for whole lines. */
  readonly reportWidth: number;
  readonly environment: { readonly [name: string]: string | undefined };
}
