/** What each runner adds to a finding on the page. */

import { explainedDocument } from '../../clusters/suites/index.ts';
import { redactorOf, redactValue } from '../../services/definition/index.ts';
import { acceptLine } from '../../services/race-search/index.ts';
import type { RealFinding } from '../../services/real-runner/index.ts';
import { type ExplainedRun, ownOperationsOf, type SearchedProgram } from '../../services/simulated-runner/index.ts';
import { type PageCommand, plural, withoutControls } from '../../verdicts/report/index.ts';
import { packReport } from '../../verdicts/report/node/index.ts';
import { explainTimeline } from '../check/program/timeline-steps.ts';
import type { ReportedFinding } from '../findings/json.ts';
import type { ShownFinding } from '../findings/page/findings-page.ts';
import { furtherCommands, type Invocation } from '../simulate/program-commands.ts';

const AGAIN = 'Again, or after a fix';

const acceptCommand = (name: string): PageCommand => ({ label: 'If this is intended', text: acceptLine(name) });

/** In an experiment, this client reads and restores the databases. */
const OWN_CLIENT = 'c1';

const withoutOwnMessages = (run: ExplainedRun): ExplainedRun => ({
  ...run,
  records: run.records.filter((record) => record.type !== 'msg' || ![record.from, record.to].includes(OWN_CLIENT)),
});

/** The data for the diagram, the timeline and the logs. Null if the run was not explained. */
export function packRun(
  { subject, program }: SearchedProgram,
  { finding, small, run, rerun }: Omit<ReportedFinding, 'page'>,
): string | null {
  if (run === null) return null;
  const redact = redactorOf(program);
  const shown = finding.origin === 'seed' ? run : withoutOwnMessages(run);
  return packReport(explainedDocument(subject, small, shown, rerun), (data) => redactValue(data, (text) => withoutControls(redact(text))));
}

export function shownSimulated(invocation: Invocation, { finding, run, cutShort, rerun, page }: ReportedFinding): ShownFinding {
  return {
    finding,
    explanation: run?.explanation ?? null,
    notes: cutShort === null ? [] : [cutShort],
    commands: [
      { label: finding.origin === 'seed' ? 'Again' : AGAIN, text: rerun },
      ...furtherCommands(invocation, finding),
      ...(ownOperationsOf(invocation.simulated) === null ? [] : [acceptCommand(finding.name)]),
    ],
    isOfSeed: finding.origin === 'seed',
    run: page,
  };
}

export function shownReal(finding: RealFinding, rerun: string): ShownFinding {
  return {
    finding,
    explanation: explainTimeline(finding),
    notes: [`Seen in ${finding.repeats.seen} of ${plural(finding.repeats.tried, 'run')} on real processes.`],
    commands: [{ label: AGAIN, text: rerun }, acceptCommand(finding.name)],
    isOfSeed: false,
    run: null,
  };
}
