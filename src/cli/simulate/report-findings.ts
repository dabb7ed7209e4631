/**
 * Reports the findings of a program. Each is explained and printed once, as soon as it is confirmed. The rest of the report is
 * handed over from the first finding on, and again after each change, so the user gets the latest one however the command ends.
 */

import { exitCodes } from '../../base/core/index.ts';
import { redactorOf } from '../../services/definition/index.ts';
import { causeKeyOf } from '../../services/findings/index.ts';
import {
  type ExplainedFinding,
  explainFinding,
  type Finding,
  type JudgedProgram,
  ownOperationsOf,
  type SearchedProgram,
  shrinkLimitMs,
  unexplainedFinding,
} from '../../services/simulated-runner/index.ts';
import { findingLines, type Layout, runSection, terminalLayout, wholeLayout } from '../findings/finding-layout.ts';
import { findingJson, outcomeJson, type ReportedFinding, setupJson } from '../findings/json.ts';
import { findingsJunit } from '../findings/junit.ts';
import { findingsHtml } from '../findings/page/findings-page.ts';
import { PrintedFindings } from '../findings/printed-findings.ts';
import { withPullRequestOutputs } from '../findings/pull-request/outputs.ts';
import { showAcceptLine, showOutcome, showRerun, showSummary } from '../findings/text.ts';
import type { Arguments } from '../shell/arguments.ts';
import { counted } from '../shell/report.ts';
import { deliverReport, recordOutput } from '../shell/supervision/handover.ts';
import type { Io, PendingReport } from '../shell/verb.ts';
import { furtherCommands } from './program-commands.ts';
import { endedSimulation } from './pull-request.ts';
import { packRun, shownSimulated } from './reported-finding.ts';
import { runLines } from './run-lines.ts';
import { failureJson, howToStepThrough, savedRunText, showReview, showViolation } from './simulate-report.ts';
import { releaseJson } from './upgrade-from.ts';

export interface FinishedSearch {
  readonly file: string;
  readonly simulated: SearchedProgram;
  readonly searched: JudgedProgram;
  readonly keepGoing: boolean;
  readonly seconds: number;
  readonly args: Arguments;
  readonly io: Io;
  rerunOf(finding: Finding): string;
}

/** With `--json`, text goes to standard error. */
export const textIo = (io: Io, args: Arguments): Io => (args.has('json') ? { ...io, out: (text: string) => io.err(text) } : io);

/** The search ended at one failing seed, so there is no list. */
const isSingle = ({ keepGoing, searched: { findings } }: FinishedSearch): boolean =>
  !keepGoing && findings.length === 1 && findings[0]?.origin === 'seed';

const countVerdictLines = (search: FinishedSearch): number =>
  recordOutput(search.io, (io) => announce(search, io)).flatMap(({ text }) => text.split('\n')).length;

function textOf(search: FinishedSearch, explained: ExplainedFinding, position: string, layout: Layout): string {
  const { simulated, io } = search;
  const { finding } = explained;
  const output = recordOutput(io, (text) => {
    const run = (most: number): readonly string[] => runLines(io, simulated.subject, explained, most);
    const lines = isSingle(search) ? runSection(run, layout, countVerdictLines(search)) : findingLines(finding, position, run, layout);
    text.out(lines.join('\n'));
    if (ownOperationsOf(simulated) !== null) showAcceptLine(text, finding);
    showRerun(text, finding, search.rerunOf(finding));
    for (const command of furtherCommands(search, finding)) text.out(`${command.label}: ${command.text}`);
  });
  return output.map(({ text }) => text).join('\n');
}

function showFinding(search: FinishedSearch, io: Io, explained: ExplainedFinding, printed: PrintedFindings, layout: Layout): void {
  if (search.args.has('json')) return;
  const text = textOf(search, explained, String(printed.numberOf(explained.finding, search.searched.findings)), layout);
  io.out(isSingle(search) ? text : `\n${text}`);
}

/** A job may be stopped while it shrinks, so the verdict comes first. */
function announce(search: FinishedSearch, io: Io): void {
  const { simulated, searched, args } = search;
  const first = searched.findings[0] as Finding;
  const early = textIo(io, args);
  if (isSingle(search)) {
    showViolation(early, simulated.subject, first.failure, searched.result.runs);
    if (ownOperationsOf(simulated) !== null) early.out(`  name: ${first.name}`);
    showOutcome(early, searched, '  ');
    early.out(`  again: ${search.rerunOf(first)}`);
  }
}

function violationJson({ simulated, searched }: FinishedSearch, first: ReportedFinding, all: readonly ReportedFinding[]): object {
  const { engines, notTested } = simulated.subject;
  return {
    ...failureJson(first.finding.failure, first.small, first.rerun, searched.result.runs),
    ...(engines !== undefined && { engines, not_tested: notTested }),
    ...setupJson(simulated),
    ...releaseJson(simulated),
    shrinking_cut_short: first.cutShort !== null,
    explanation: first.run?.explanation ?? null,
    ...(ownOperationsOf(simulated) !== null && { name: first.finding.name, ...outcomeJson(searched, all.map(findingJson)) }),
  };
}

function describeSearch({ searched: { comparison, result }, seconds }: FinishedSearch): string {
  const parts = [
    ...(comparison === undefined ? [] : ['the serial comparison']),
    ...(result.runs === 0 ? [] : [counted(result.runs, 'seed')]),
  ];
  return `${parts.join(' and ') || 'the first runs'}, in ${seconds.toFixed(1)} s`;
}

function showEnd(search: FinishedSearch, io: Io, reported: readonly ReportedFinding[], printed: PrintedFindings): void {
  const { file, simulated, searched, args, rerunOf } = search;
  if (args.has('json')) io.out(JSON.stringify(violationJson(search, reported[0] as ReportedFinding, reported), null, 2));
  else if (isSingle(search)) showReview(io, searched.review);
  else {
    io.out('');
    const { notTested } = searched.result;
    showSummary(io, {
      outcome: searched,
      printed,
      layout: terminalLayout(io, args),
      rerunOf,
      searched: describeSearch(search),
      notTested,
      engines: simulated.subject.engines,
    });
  }
  const saved = args.text('save');
  if (saved !== undefined) textIo(io, args).out(howToStepThrough(saved, file));
}

function filesOf(
  { file, simulated, searched, seconds, args }: FinishedSearch,
  reported: readonly ReportedFinding[],
): PendingReport['files'] {
  const redact = redactorOf(simulated.program);
  const { replay } = (reported[0] as ReportedFinding).small;
  const renderers = {
    save: () => savedRunText({ ...replay, node: process.version, ...(args.has('strict') && { strict: true }) }),
    junit: () => findingsJunit('simulate', file, searched, reported, seconds, redact),
    html: () =>
      findingsHtml(
        simulated.subject.name,
        searched,
        reported.map((each) => shownSimulated({ file, simulated, args }, each)),
        redact,
      ),
  };
  return Object.entries(renderers).flatMap(([option, render]) => {
    const path = args.text(option);
    return path === undefined ? [] : [{ path, content: render() }];
  });
}

export class FindingsReport {
  readonly printed = new PrintedFindings();
  readonly #explainedByCause = new Map<string, ExplainedFinding>();
  /** A page is costly, and most hand-overs change only one finding. */
  readonly #pages = new WeakMap<Finding, string>();
  #shrinkMsLeft = shrinkLimitMs();
  #isAnnounced = false;

  /** Hands over the report of the search as it is now, without any further run. Withdraws the report if no finding is left. */
  handOver(search: FinishedSearch): void {
    search.io.handOver?.(search.searched.findings.length === 0 ? null : this.#rest(search));
  }

  /** Shrinks, explains and prints the finding. `sharers` findings share the time for shrinking: by default, half is kept for later ones. */
  async print(search: FinishedSearch, finding: Finding, sharers = 2): Promise<void> {
    const { simulated, io } = search;
    const what = isSingle(search) ? `the failure of seed ${finding.failure.seed}` : finding.name;
    const explained = await explainFinding(simulated, finding, {
      limitMs: shrinkLimitMs(),
      shareMs: this.#shrinkMsLeft / sharers,
      nowMs: () => io.nowMs(),
      signal: io.signal,
      onProgress: (step) => io.progress(`${step} ${what}${step === 'shrinking' ? '; Ctrl-C shows it as it is' : ''}`),
    });
    this.#shrinkMsLeft -= explained.seconds * 1000;
    this.#explainedByCause.set(causeKeyOf(finding), explained);
    const layout = terminalLayout(io, search.args, !this.#isAnnounced);
    this.printed.add(finding, layout);
    // Nothing slow may come between printing and handing over, or an interruption would print the finding again.
    const rest = this.#rest(search);
    showFinding(search, io, explained, this.printed, layout);
    io.handOver?.(rest);
  }

  /** Prints the remaining findings and the summary. Returns the exit code. */
  async finish(search: FinishedSearch): Promise<number> {
    const { searched, io } = search;
    this.#isAnnounced = true;
    const rest = this.#rest(search);
    announce(search, io);
    io.handOver?.(rest);
    const remaining = searched.findings.filter((finding) => !this.printed.has(finding));
    for (const [index, finding] of remaining.entries())
      await this.print(search, finding, Math.max(1, remaining.slice(index).filter(({ origin }) => origin === 'seed').length));
    return io.handOver === undefined ? deliverReport(this.#rest(search), io) : rest.exit;
  }

  /** All that has not been printed, and the files. */
  #rest(search: FinishedSearch): PendingReport {
    const reported = search.searched.findings.map((finding) => this.#describe(search, finding));
    const output = recordOutput(search.io, (io) => {
      if (!this.#isAnnounced) announce(search, io);
      for (const each of reported)
        if (!this.printed.has(each.finding)) showFinding(search, io, each, this.printed, terminalLayout(io, search.args));
      showEnd(search, io, reported, this.printed);
    });
    const report = { output, files: filesOf(search, reported), exit: exitCodes.violation };
    return withPullRequestOutputs(report, endedSimulation(search, search.searched, reported), search.args, search.io);
  }

  /** The finding with its latest name and details, for JSON and the files. */
  #describe(search: FinishedSearch, finding: Finding): ReportedFinding {
    const { simulated, searched, args } = search;
    const explained = { ...(this.#explainedByCause.get(causeKeyOf(finding)) ?? unexplainedFinding(simulated, finding)), finding };
    const text = textOf(
      search,
      explained,
      `${searched.findings.indexOf(finding) + 1} of ${searched.findings.length}`,
      wholeLayout(search.io),
    );
    const described = { ...explained, rerun: search.rerunOf(finding), text };
    if (!args.has('html')) return { ...described, page: null };
    const page = this.#pages.get(finding) ?? packRun(simulated, described);
    if (page !== null) this.#pages.set(finding, page);
    return { ...described, page };
  }
}
