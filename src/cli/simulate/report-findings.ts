/**
 * Reports the findings of a program. A whole report is handed over from the first finding on, and again after each finding is
 * shrunk and explained, so the user gets the latest one however the command ends.
 */
import { exitCodes } from '../../core/index.ts';
import {
  type ExplainedFinding,
  explainFindings,
  type Finding,
  type JudgedProgram,
  ownOperationsOf,
  redactorOf,
  type SearchedProgram,
  shrinkLimitMs,
  unexplainedFinding,
} from '../../programs/index.ts';
import type { Arguments } from '../shell/arguments.ts';
import { annotate, counted } from '../shell/report.ts';
import { deliverReport, recordOutput } from '../shell/supervision/handover.ts';
import type { Io, PendingReport } from '../shell/verb.ts';
import { findingPage, findingsHtml, findingsJunit } from './findings-files.ts';
import { findingJson, outcomeJson, type ReportedFinding, setupJson } from './findings-json.ts';
import { showAcceptLine, showHeading, showOutcome, showRerun, showRun, showSummary } from './findings-text.ts';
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

function describe(search: FinishedSearch, explained: ExplainedFinding): ReportedFinding {
  const { simulated, searched, args, io } = search;
  const { finding } = explained;
  const rerun = search.rerunOf(finding);
  const output = recordOutput(io, (text) => {
    if (!isSingle(search)) showHeading(text, finding, `${searched.findings.indexOf(finding) + 1} of ${searched.findings.length}`);
    showRun(text, simulated.subject, explained);
    if (ownOperationsOf(simulated) !== null) showAcceptLine(text, finding);
    showRerun(text, finding, rerun);
  });
  const described = { ...explained, rerun, text: output.map(({ text }) => text).join('\n') };
  const isNamed = searched.findings.length > 1;
  return {
    ...described,
    page: args.has('html') ? findingPage(simulated.subject, described, isNamed, redactorOf(simulated.program)) : null,
  };
}

const describeUnexplained = (search: FinishedSearch): ReportedFinding[] =>
  search.searched.findings.map((finding) => describe(search, unexplainedFinding(search.simulated, finding)));

function showFinding(search: FinishedSearch, io: Io, { text }: ReportedFinding): void {
  if (!search.args.has('json')) io.out(isSingle(search) ? text : `\n${text}`);
}

/** A job may be stopped while it shrinks, so the verdict comes first. */
function announce(search: FinishedSearch, io: Io): void {
  const { file, simulated, searched, args } = search;
  const first = searched.findings[0] as Finding;
  const early = textIo(io, args);
  if (isSingle(search)) {
    showViolation(early, simulated.subject, first.failure, searched.result.runs);
    if (ownOperationsOf(simulated) !== null) early.out(`  name: ${first.name}`);
    showOutcome(early, searched, '  ');
    early.out(`  again: ${search.rerunOf(first)}`);
  }
  for (const { name, summary, failure } of searched.findings)
    annotate(io, `lightcone simulate ${file}`, isSingle(search) ? (failure.result.violation?.message ?? summary) : `${name}: ${summary}`);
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

function showEnd(search: FinishedSearch, io: Io, reported: readonly ReportedFinding[]): void {
  const { file, simulated, searched, args } = search;
  if (args.has('json')) io.out(JSON.stringify(violationJson(search, reported[0] as ReportedFinding, reported), null, 2));
  else if (isSingle(search)) showReview(io, searched.review);
  else {
    io.out('');
    const { notTested } = searched.result;
    showSummary(io, { outcome: searched, searched: describeSearch(search), notTested, engines: simulated.subject.engines });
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
    html: () => findingsHtml(simulated.subject.name, searched, reported, redact),
  };
  return Object.entries(renderers).flatMap(([option, render]) => {
    const path = args.text(option);
    return path === undefined ? [] : [{ path, content: render() }];
  });
}

/** All that follows the announcement and the first `shown` findings. */
function restOfReport(search: FinishedSearch, reported: readonly ReportedFinding[], shown: number): PendingReport {
  const output = recordOutput(search.io, (io) => {
    for (const finding of reported.slice(shown)) showFinding(search, io, finding);
    showEnd(search, io, reported);
  });
  return { output, files: filesOf(search, reported), exit: exitCodes.violation };
}

/** Hands over the report of a search as it is now, without any further run. Withdraws the report if no finding is left. */
export function handOverFindings(search: FinishedSearch): void {
  const { searched, io } = search;
  if (io.handOver === undefined) return;
  if (searched.findings.length === 0) return io.handOver(null);
  const rest = restOfReport(search, describeUnexplained(search), 0);
  io.handOver({ ...rest, output: [...recordOutput(io, (early) => announce(search, early)), ...rest.output] });
}

/** Shrinks and explains the findings, and prints each as soon as it is done. Returns the exit code. */
export async function reportFindings(search: FinishedSearch): Promise<number> {
  const { simulated, searched, io } = search;
  const reported = describeUnexplained(search);
  let report = restOfReport(search, reported, 0);
  announce(search, io);
  io.handOver?.(report);
  const onProgress = (step: string, { name, failure }: Finding): void => {
    const what = isSingle(search) ? `the failure of seed ${failure.seed}` : name;
    io.progress(`${step} ${what}${step === 'shrinking' ? '; Ctrl-C shows it as it is' : ''}`);
  };
  const limits = { limitMs: shrinkLimitMs(), nowMs: () => io.nowMs(), signal: io.signal, onProgress };
  let shown = 0;
  for await (const explained of explainFindings(simulated, searched.findings, limits)) {
    const finding = describe(search, explained);
    reported[shown++] = finding;
    report = restOfReport(search, reported, shown);
    showFinding(search, io, finding);
    io.handOver?.(report);
  }
  return io.handOver === undefined ? deliverReport(report, io) : report.exit;
}
