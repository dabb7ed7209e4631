/** The model of a report. Each runner fills it, and the other files of this folder turn it into the outputs. */
import type { Redactor } from '../../services/definition/index.ts';
import type { JudgedSearch } from '../../services/findings/index.ts';
import type { DescribedFinding } from '../../services/race-search/index.ts';
import type { Conclusion } from '../../verdicts/checkers/index.ts';
import type { Explanation, PageCommand, PageFinding, StepRole } from '../../verdicts/report/index.ts';
import type { Arguments } from '../shell/arguments.ts';
import type { Command } from '../shell/rerun.ts';
import type { Io } from '../shell/verb.ts';
import type { AnnouncedFindings } from './announced-findings.ts';

/** A step of a finding's run. `source` is such as `shop.py:31` or `pay (shop.js:31)`. */
export interface LocatedStep {
  readonly text: string;
  readonly source: string;
}

/** The run of a finding on the page. `run` has to be redacted already. */
export type PageRun = Pick<PageFinding, 'notes' | 'run'> & {
  readonly explanation: Explanation | null;
  /** By the index of a step. Without them, the blamed steps are found by their texts. */
  readonly roles?: readonly (readonly [number, StepRole])[];
};

/** A finding with what its runner knows. The costly parts are functions, which only the outputs that need them call. */
export interface ReportedFinding {
  readonly finding: DescribedFinding;
  /** Null for a finding of the serial comparison. */
  readonly seed: number | null;
  /** How often the finding recurred on real processes. */
  readonly repeats?: { readonly seen: number; readonly tried: number };
  /** The command that repeats the finding. */
  readonly rerun: string;
  readonly furtherCommands: readonly PageCommand[];
  /** Passes once the finding is fixed. */
  readonly fixCheck: Command;
  /** The most relevant comes first. They locate a finding whose cause has no source line. */
  readonly steps: readonly LocatedStep[];
  /** The runner's own fields of `--json`. */
  readonly fields: object;
  /** The run within `most` lines, which is infinite with `--verbose`. */
  runLines(io: Io, most: number): readonly string[];
  pageRun(): PageRun;
}

/** How a search ended. The search of a protocol has only this part of a report. */
export interface Summary {
  /** The verdict of the text and of `--json`. */
  readonly result: Conclusion;
  readonly exit: number;
  /** What was searched, such as `50 seeds`. */
  readonly scope: string;
  readonly isInterrupted: boolean;
  /** Replaces the reason of an unknown verdict in the text, on the same line as the scope. */
  readonly shortReason?: string | undefined;
  /** The label of each database server, by its kind. */
  readonly engines: { readonly [kind: string]: string } | undefined;
  /** The command that repeats the search, or covers the rest of an incomplete search. */
  readonly rerun: string;
  readonly isIncomplete: boolean;
  /** Says that the default time limit stopped the search. */
  readonly limitNote?: string | undefined;
  /** The runner's own fields of `--json`. */
  readonly fields: object;
  /** Prints the runner's own statistics of a search without findings. */
  showStatistics?(io: Io): void;
}

/** The search of a program. */
export interface Report extends Summary {
  readonly verb: 'simulate' | 'check';
  /** The definition. */
  readonly file: string;
  readonly name: string;
  /** False for a key-value program, which has no `accept`. */
  readonly hasOperations: boolean;
  readonly judged: JudgedSearch<DescribedFinding>;
  /** In the order of `judged.findings`. */
  readonly findings: readonly ReportedFinding[];
  /** On real processes: findings that were still unconfirmed when the search ended. The text report prints them after `findings`. */
  readonly waiting?: readonly ReportedFinding[];
  readonly announced: AnnouncedFindings;
  readonly seconds: number;
  /** The command of this search, if it had `--only`. */
  readonly only?: Command | undefined;
  /** Set if the search ended at one failing seed, whose verdict the runner prints in this many lines. The text then has no list. */
  readonly singleVerdictLines?: number | undefined;
  /** Replaces the summary in `--json`: a simulated violation has the same fields as the violation of a protocol. */
  readonly failureFields?: object;
  readonly args: Arguments;
  readonly redact: Redactor;
}
