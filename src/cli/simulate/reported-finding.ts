/** What the simulator adds to a finding in a report. */

import { explainedDocument } from '../../clusters/suites/index.ts';
import { redactorOf, redactValue } from '../../services/definition/index.ts';
import type { ExplainedFinding, ExplainedRun, Finding, SearchedProgram } from '../../services/simulated-runner/index.ts';
import { type ExplainedStep, withoutControls } from '../../verdicts/report/index.ts';
import { packReport } from '../../verdicts/report/node/index.ts';
import type { LocatedStep, ReportedFinding } from '../findings/report.ts';
import { fixCheckOf, furtherCommands, type Invocation } from './program-commands.ts';
import { runLines } from './run-lines.ts';

/** In an experiment, this client reads and restores the databases. */
const OWN_CLIENT = 'c1';

const withoutOwnMessages = (run: ExplainedRun): ExplainedRun => ({
  ...run,
  records: run.records.filter((record) => record.type !== 'msg' || ![record.from, record.to].includes(OWN_CLIENT)),
});

/** The data for the diagram, the timeline and the logs. Null if the run was not explained. */
function packRun({ subject, program }: SearchedProgram, { finding, small, run }: ExplainedFinding, rerun: string): string | null {
  if (run === null) return null;
  const redact = redactorOf(program);
  const shown = finding.origin === 'seed' ? run : withoutOwnMessages(run);
  return packReport(explainedDocument(subject, small, shown, rerun), (data) => redactValue(data, (text) => withoutControls(redact(text))));
}

/** A crash comes first, then the steps that conflict or fail. Among equals, the last step is likeliest to have done the damage. */
function locateSteps(steps: readonly ExplainedStep[]): readonly LocatedStep[] {
  const relevanceOf = ({ kind, conflicts, failed }: ExplainedStep): number => (kind === 'crash' ? 2 : Number(conflicts || failed));
  return steps
    .toReversed()
    .sort((a, b) => relevanceOf(b) - relevanceOf(a))
    .flatMap(({ text, code }) => code.map((source) => ({ text, source })));
}

/** Caches each finding's packed run between report updates. */
const packedRuns = new WeakMap<Finding, string>();

export function reportedFinding(invocation: Invocation, explained: ExplainedFinding, rerun: string): ReportedFinding {
  const { finding, small, run, cutShort } = explained;
  const explanation = run?.explanation ?? null;
  return {
    finding,
    seed: finding.origin === 'seed' ? finding.failure.seed : null,
    rerun,
    furtherCommands: furtherCommands(invocation, finding),
    fixCheck: fixCheckOf(invocation, finding),
    steps: locateSteps(explanation?.steps ?? []),
    fields: { violation: finding.failure.replay.violation, explanation, shrinking_cut_short: cutShort !== null, replay: small.replay },
    runLines: (io, most) => runLines(io, invocation.simulated.subject, explained, most),
    pageRun() {
      const packed = packedRuns.get(finding) ?? packRun(invocation.simulated, explained, rerun);
      if (packed !== null) packedRuns.set(finding, packed);
      return { explanation, notes: cutShort === null ? [] : [cutShort], run: packed };
    },
  };
}
