/** Fills the report of a search on real processes. */

import { redactValue } from '../../../services/definition/index.ts';
import { describeScope, type JudgedSearch } from '../../../services/findings/index.ts';
import { exactNameOf } from '../../../services/race-search/index.ts';
import type { RealFinding } from '../../../services/real-runner/index.ts';
import { exitCodeOf, oneLine, plural } from '../../../verdicts/report/index.ts';
import { widthOfReport } from '../../findings/finding-layout.ts';
import { withPullRequestOutputs } from '../../findings/pull-request/outputs.ts';
import { renderFiles, showReport } from '../../findings/render.ts';
import type { LocatedStep, Report, ReportedFinding } from '../../findings/report.ts';
import type { Command } from '../../shell/rerun.ts';
import { recordOutput } from '../../shell/supervision/handover.ts';
import type { Io, PendingReport } from '../../shell/verb.ts';
import { checkCommand, commandWith } from './options.ts';
import { timelineLines } from './timeline.ts';
import { explainTimeline } from './timeline-steps.ts';

export interface FinishedCheck
  extends Pick<Report, 'file' | 'name' | 'announced' | 'engines' | 'isInterrupted' | 'seconds' | 'args' | 'redact'> {
  readonly judged: JudgedSearch<RealFinding>;
  /** The settings that may have led to a real server. */
  readonly unreplaced: readonly string[];
}

/** The last write of the damaged data comes first. */
const locateSteps = ({ timeline }: RealFinding): readonly LocatedStep[] =>
  timeline
    .toReversed()
    .sort((a, b) => b.relevance - a.relevance)
    .flatMap(({ text, source }) => (source === null ? [] : { text, source }));

export function reportedFinding(finding: RealFinding, rerun: string, fixCheck: Command): ReportedFinding {
  const { repeats, timeline } = finding;
  return {
    finding,
    seed: null,
    repeats,
    rerun,
    furtherCommands: [],
    fixCheck,
    steps: locateSteps(finding),
    fields: {
      repeats,
      in_test_process: finding.isInTestProcess,
      timeline: timeline.map(({ instance, operation, text, source, isHit }) => ({ instance, operation, text, source, hit: isHit })),
    },
    runLines: ({ width }, most) => timelineLines(finding, width, most),
    pageRun: () => ({
      explanation: explainTimeline(finding),
      roles: timeline.flatMap(({ role }, index) => (role === undefined ? [] : [[index, role] as const])),
      notes: [`Seen in ${repeats.seen} of ${plural(repeats.tried, 'run')} on real processes.`],
      run: null,
    }),
  };
}

function reportOf(check: FinishedCheck): Report {
  const { file, judged, unreplaced, isInterrupted, seconds, args, redact } = check;
  const only = args.text('only');
  const isIncomplete = judged.left.length > 0;
  const reportOne = (finding: RealFinding): ReportedFinding =>
    reportedFinding(
      finding,
      commandWith(file, args, { only: exactNameOf(finding) }),
      checkCommand(file, args, { only: redact(exactNameOf(finding)) }),
    );
  const findings = judged.findings.map(reportOne);
  const unconfirmed = judged.unconfirmed.map((each) => ({ ...each, rerun: commandWith(file, args, { only: exactNameOf(each.finding) }) }));
  return {
    ...check,
    judged: { ...judged, unconfirmed },
    verb: 'check',
    hasOperations: true,
    findings,
    waiting: judged.unconfirmed.map(({ finding }) => reportOne(finding)),
    result: judged.result,
    exit: exitCodeOf(judged.result.verdict, isInterrupted && isIncomplete),
    scope: `${describeScope(judged)} on real processes, in ${seconds.toFixed(1)} s`,
    rerun: findings[0]?.rerun ?? commandWith(file, args, { only, quick: args.has('quick'), until: isIncomplete ? 'covered' : undefined }),
    isIncomplete,
    only: only === undefined ? undefined : checkCommand(file, args, { only }),
    fields: { fenced: !args.has('no-fence'), unreplaced_settings: unreplaced },
  };
}

/** Secrets go first, because a secret that is cut or changed may no longer be recognised. */
const sanitize = (check: FinishedCheck): FinishedCheck => ({
  ...check,
  judged: redactValue(check.judged, (text) => oneLine(check.redact(text))),
});

/** Announces new findings and updates the pending report. With `--json`, the lines go to standard error, where scripts read them. */
export function reportSoFar(given: FinishedCheck, io: Io): void {
  const { judged, announced, args } = sanitize(given);
  const found = [...judged.unconfirmed.map(({ finding }) => finding), ...judged.findings];
  const lines = found.flatMap((finding) =>
    announced.announce(finding, widthOfReport(io), {
      prefix: finding.isInTestProcess ? "in the test's own process: " : '',
      tellsConfirmation: args.has('json'),
    }),
  );
  io.handOver?.(found.length === 0 ? null : renderReport(given, io));
  if (lines.length > 0) io[args.has('json') ? 'err' : 'out'](lines.join('\n'));
}

/** Renders the report's text and files. The outputs for a pull request need the real paths, and redact their own texts. */
export function renderReport(check: FinishedCheck, io: Io): PendingReport {
  const report = reportOf(sanitize(check));
  const output = recordOutput(io, (recorded) => showReport(recorded, report));
  return withPullRequestOutputs({ output, files: renderFiles(report, io), exit: report.exit }, reportOf(check), check.args, io);
}
