/** The whole report of a search on real processes, in the forms that `simulate` has: text, JSON, JUnit and HTML. */

import { type Redactor, redactValue } from '../../../services/definition/index.ts';
import { type JudgedSearch, outcomeLines, reviewCount } from '../../../services/findings/index.ts';
import type { RealFinding } from '../../../services/real-runner/index.ts';
import { exitCodeOf, oneLine } from '../../../verdicts/report/index.ts';
import { findingLines, type Layout, terminalLayout, wholeLayout } from '../../findings/finding-layout.ts';
import { describedJson, outcomeJson } from '../../findings/json.ts';
import { findingsJunit } from '../../findings/junit.ts';
import { findingsHtml } from '../../findings/page/findings-page.ts';
import type { PrintedFindings } from '../../findings/printed-findings.ts';
import { withPullRequestOutputs } from '../../findings/pull-request/outputs.ts';
import { showAcceptLine, showSummary } from '../../findings/text.ts';
import type { Arguments } from '../../shell/arguments.ts';
import { counted, wrapped } from '../../shell/report.ts';
import { recordOutput } from '../../shell/supervision/handover.ts';
import type { Io, PendingReport } from '../../shell/verb.ts';
import { shownReal } from '../../simulate/reported-finding.ts';
import { showEngines, showNotTested, showReview } from '../../simulate/simulate-report.ts';
import { commandWith } from './options.ts';
import { endedCheck } from './pull-request.ts';
import { timelineLines } from './timeline.ts';

export interface FinishedCheck {
  readonly file: string;
  readonly name: string;
  readonly judged: JudgedSearch<RealFinding>;
  readonly printed: PrintedFindings;
  /** The label of each database server, by its kind. */
  readonly engines: { readonly [kind: string]: string } | undefined;
  /** The settings that may have led to a real server. */
  readonly unreplaced: readonly string[];
  readonly isInterrupted: boolean;
  readonly seconds: number;
  readonly args: Arguments;
  readonly redact: Redactor;
}

const INDENT = '        ';

const rerunOf = ({ file, args }: FinishedCheck, { name }: RealFinding): string => commandWith(file, args, { only: name });

function showFinding(check: FinishedCheck, io: Io, finding: RealFinding, position: string, layout: Layout): void {
  io.out(findingLines(finding, position, (most) => timelineLines(finding.timeline, layout.width, most), layout).join('\n'));
  io.out(`Seen in ${finding.repeats.seen} of ${counted(finding.repeats.tried, 'run')}.`);
  showAcceptLine(io, finding);
  io.out(`Again: ${rerunOf(check, finding)}`);
}

function rerunOfSearch({ file, args, judged }: FinishedCheck): string {
  return commandWith(file, args, { only: args.text('only'), until: judged.left.length > 0 ? 'covered' : undefined });
}

const describeSearch = ({ seconds }: FinishedCheck): string => `the serial comparison on real processes, in ${seconds.toFixed(1)} s`;

function showUnprinted(check: FinishedCheck, io: Io, layout: Layout): void {
  const { judged, printed } = check;
  for (const finding of judged.findings.filter((each) => !printed.has(each))) {
    io.out('');
    showFinding(check, io, finding, String(printed.numberOf(finding, judged.findings)), layout);
  }
}

function showText(check: FinishedCheck, io: Io): void {
  const { judged, printed, engines } = check;
  const { verdict, reason = '', notTested = [] } = judged.result;
  if (verdict === 'violation') {
    const layout = terminalLayout(io, check.args);
    showUnprinted(check, io, layout);
    io.out('');
    return showSummary(io, {
      outcome: judged,
      printed,
      layout,
      rerunOf: (finding) => rerunOf(check, finding),
      searched: describeSearch(check),
      notTested,
      engines,
    });
  }
  const found = `no violation in ${describeSearch(check)}${reviewCount(judged.review)}`;
  io.out(verdict === 'pass' ? `PASS    ${found}` : `UNKNOWN ${wrapped(reason, INDENT, io.width).trimStart()}\n${INDENT}${found}`);
  for (const line of [...printed.withdrawnFrom(judged), ...outcomeLines(judged)]) io.out(wrapped(line, INDENT, io.width));
  showEngines(io, engines, INDENT);
  showNotTested(io, notTested, INDENT);
  showReview(io, judged.review);
  io.out(`${judged.left.length > 0 ? 'To cover the rest' : 'Again'}: ${rerunOfSearch(check)}`);
}

function reportJson(check: FinishedCheck): object {
  const { judged, engines, unreplaced, isInterrupted, args } = check;
  const [first] = judged.findings;
  const findings = judged.findings.map((finding) => ({
    ...describedJson(finding, 'comparison', null),
    repeats: finding.repeats,
    in_test_process: finding.isInTestProcess,
    timeline: finding.timeline.map(({ instance, operation, text, source, isHit }) => ({ instance, operation, text, source, hit: isHit })),
    rerun: rerunOf(check, finding),
  }));
  return {
    verdict: judged.result.verdict,
    reason: judged.result.reason,
    not_tested: judged.result.notTested,
    engines,
    interrupted: isInterrupted,
    fenced: !args.has('no-fence'),
    unreplaced_settings: unreplaced,
    name: first?.name,
    ...outcomeJson(judged, findings),
    rerun: first === undefined ? rerunOfSearch(check) : rerunOf(check, first),
  };
}

function filesOf(check: FinishedCheck, io: Io): PendingReport['files'] {
  const { file, name, judged, seconds, args, redact } = check;
  const written = judged.findings.map((finding, index) => {
    const position = `${index + 1} of ${judged.findings.length}`;
    const output = recordOutput(io, (page) => showFinding(check, page, finding, position, wholeLayout(io)));
    return { finding, text: output.map(({ text }) => text).join('\n') };
  });
  const renderers = {
    junit: () => findingsJunit('check', file, judged, written, seconds, redact),
    html: () =>
      findingsHtml(
        name,
        judged,
        judged.findings.map((finding) => shownReal(finding, rerunOf(check, finding))),
        redact,
      ),
  };
  return Object.entries(renderers).flatMap(([option, render]) => {
    const path = args.text(option);
    return path === undefined ? [] : [{ path, content: render() }];
  });
}

/** Secrets go first, because a secret that is cut or changed may no longer be recognised. */
const sanitize = (check: FinishedCheck): FinishedCheck => ({
  ...check,
  judged: redactValue(check.judged, (text) => oneLine(check.redact(text))),
});

/** Prints the findings that are new, and hands over the rest of the report. With `--json`, a finding gets one line on standard error. */
export function reportSoFar(given: FinishedCheck, io: Io): void {
  const check = sanitize(given);
  const { judged, printed, args } = check;
  const layout = terminalLayout(io, args, true);
  const fresh = judged.findings.filter((finding) => !printed.has(finding));
  const output = recordOutput(io, (early) => {
    for (const { name, isInTestProcess } of fresh)
      early.out(`found ${name} (serial comparison${isInTestProcess ? ", in the test's own process" : ''})`);
    if (!args.has('json')) showUnprinted(check, early, layout);
  });
  for (const finding of fresh) printed.add(finding, layout);
  const rest = judged.findings.length === 0 ? null : renderReport(given, io);
  if (fresh.length > 0) io[args.has('json') ? 'err' : 'out'](output.map(({ text }) => text).join('\n'));
  io.handOver?.(rest);
}

/** All that has not been printed, and the files. */
export function renderReport(given: FinishedCheck, io: Io): PendingReport {
  const check = sanitize(given);
  const { judged, args, isInterrupted } = check;
  const output = recordOutput(io, (report) => {
    if (args.has('json')) report.out(JSON.stringify(reportJson(check), null, 2));
    else showText(check, report);
  });
  const exit = exitCodeOf(judged.result.verdict, isInterrupted && judged.left.length > 0);
  return withPullRequestOutputs({ output, files: filesOf(check, io), exit }, endedCheck(given), args, io);
}
