/** The whole report of a search on real processes, in the forms that `simulate` has: text, JSON, JUnit and HTML. */
import type { RealFinding } from '../../../processes/index.ts';
import { outcomeLines, type Redactor, redactValue, reviewCount } from '../../../programs/index.ts';
import { exitCodeOf } from '../../../report/index.ts';
import type { Arguments } from '../../shell/arguments.ts';
import { annotate, counted, wrapped } from '../../shell/report.ts';
import { recordOutput } from '../../shell/supervision/handover.ts';
import type { Io, PendingReport } from '../../shell/verb.ts';
import { findingsHtml, findingsJunit, type JudgedSearch } from '../../simulate/findings-files.ts';
import { describedJson, outcomeJson } from '../../simulate/findings-json.ts';
import { showAcceptLine, showHeading, showSummary } from '../../simulate/findings-text.ts';
import { showEngines, showNotTested, showReview } from '../../simulate/simulate-report.ts';
import { commandWith } from './options.ts';
import { timelineLines } from './timeline.ts';

export interface FinishedCheck {
  readonly file: string;
  readonly name: string;
  readonly judged: JudgedSearch<RealFinding>;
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

/** What a service has printed or sent is data: it must not move the cursor, reverse the text or begin a line of the report. */
export const oneLine = (text: string): string => text.replace(/[\p{Cc}\u2028\u2029\u202a-\u202e\u2066-\u2069]+/gu, ' ');

const rerunOf = ({ file, args }: FinishedCheck, { name }: RealFinding): string => commandWith(file, args, { only: name });

/** `width` is that of the timeline. */
function showFinding(check: FinishedCheck, io: Io, finding: RealFinding, width: number): void {
  const { findings } = check.judged;
  showHeading(io, finding, `${findings.indexOf(finding) + 1} of ${findings.length}`);
  const timeline = timelineLines(finding.timeline, width);
  io.out(['', ...timeline, ...(timeline.length === 0 ? [] : [''])].join('\n'));
  io.out(`Seen in ${finding.repeats.seen} of ${counted(finding.repeats.tried, 'run')}.`);
  showAcceptLine(io, finding);
  io.out(`Again: ${rerunOf(check, finding)}`);
}

function rerunOfSearch({ file, args, judged }: FinishedCheck): string {
  return commandWith(file, args, { only: args.text('only'), until: judged.left.length > 0 ? 'covered' : undefined });
}

const describeSearch = ({ seconds }: FinishedCheck): string => `the serial comparison on real processes, in ${seconds.toFixed(1)} s`;

function showText(check: FinishedCheck, io: Io): void {
  const { judged, engines } = check;
  const { verdict, reason = '', notTested = [] } = judged.result;
  if (verdict === 'violation') {
    for (const finding of judged.findings) {
      io.out('');
      showFinding(check, io, finding, io.width);
    }
    io.out('');
    return showSummary(io, { outcome: judged, searched: describeSearch(check), notTested, engines });
  }
  const found = `no violation in ${describeSearch(check)}${reviewCount(judged.review)}`;
  io.out(verdict === 'pass' ? `PASS    ${found}` : `UNKNOWN ${wrapped(reason, INDENT, io.width).trimStart()}\n${INDENT}${found}`);
  for (const line of outcomeLines(judged)) io.out(wrapped(line, INDENT, io.width));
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
  const written = judged.findings.map((finding) => {
    const output = recordOutput(io, (page) => showFinding(check, page, finding, Number.POSITIVE_INFINITY));
    return { finding, text: output.map(({ text }) => text).join('\n'), page: null };
  });
  const renderers = {
    junit: () => findingsJunit('check', file, judged, written, seconds, redact),
    html: () => findingsHtml(name, judged, written, redact),
  };
  return Object.entries(renderers).flatMap(([option, render]) => {
    const path = args.text(option);
    return path === undefined ? [] : [{ path, content: render() }];
  });
}

export function renderReport(given: FinishedCheck, io: Io): PendingReport {
  // Secrets go first, because a secret that is cut or changed may no longer be recognised.
  const check = { ...given, judged: redactValue(given.judged, (text) => oneLine(given.redact(text))) };
  const { file, judged, args, isInterrupted } = check;
  const output = recordOutput(io, (report) => {
    for (const { name, summary } of judged.findings) annotate(report, `lightcone check ${file}`, `${name}: ${summary}`);
    if (args.has('json')) report.out(JSON.stringify(reportJson(check), null, 2));
    else showText(check, report);
  });
  return { output, files: filesOf(check, io), exit: exitCodeOf(judged.result.verdict, isInterrupted && judged.left.length > 0) };
}
