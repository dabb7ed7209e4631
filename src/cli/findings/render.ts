/** Renders a report in the forms that the options ask for. `pull-request/outputs.ts` adds the outputs for a pull request. */
import type { Io, PendingReport } from '../shell/verb.ts';
import { reportJson } from './json.ts';
import { findingsJunit } from './junit.ts';
import { findingsHtml, shownFinding } from './page/findings-page.ts';
import type { Report } from './report.ts';
import { showText } from './text.ts';

const FILE_RENDERERS = {
  junit: findingsJunit,
  html({ name, judged, findings, hasOperations, redact }: Report): string {
    const shown = findings.map((reported) => shownFinding(reported, hasOperations));
    return findingsHtml(name, judged, shown, redact);
  },
};

/** Prints the report, as text or as JSON. */
export function showReport(io: Io, report: Report): void {
  if (report.args.has('json')) io.out(JSON.stringify(reportJson(report), null, 2));
  else showText(io, report);
}

/** The files of those `options` that the user has given. */
export const renderFiles = (report: Report, io: Io, options: readonly ('junit' | 'html')[] = ['junit', 'html']): PendingReport['files'] =>
  options.flatMap((option) => {
    const path = report.args.text(option);
    return path === undefined ? [] : [{ path, content: FILE_RENDERERS[option](report, io) }];
  });
