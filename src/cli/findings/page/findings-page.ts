/** The file of `--html` for a search of either runner. */
import { type Redactor, redactValue } from '../../../services/definition/index.ts';
import {
  describePlace,
  describeRequests,
  describeSender,
  describeState,
  type JudgedSearch,
  outcomeLines,
  wholeAdviceOf,
} from '../../../services/findings/index.ts';
import { acceptLine, type DescribedFinding, exactNameOf, headlineOf, minorReasonOf } from '../../../services/race-search/index.ts';
import { oneLine, type PageFinding } from '../../../verdicts/report/index.ts';
import { htmlFindings } from '../../../verdicts/report/node/index.ts';
import type { PageRun, ReportedFinding } from '../report.ts';
import { HOW_TO_SETTLE } from '../text.ts';
import { rolesOf } from './step-roles.ts';

type ShownFinding = PageRun & Pick<PageFinding, 'commands' | 'isOfSeed'> & { readonly finding: DescribedFinding };

export const shownFinding = ({ finding, seed, rerun, furtherCommands, pageRun }: ReportedFinding, canAccept: boolean): ShownFinding => ({
  finding,
  ...pageRun(),
  commands: [
    { label: seed === null ? 'Check your fix' : 'Again', text: rerun },
    ...furtherCommands,
    ...(canAccept ? [{ label: 'If this is intended', text: acceptLine(exactNameOf(finding)) }] : []),
  ],
  isOfSeed: seed !== null,
});

/** The line of the harmful statement, or else of the crash or of the last step that conflicts or fails. */
function placeOf({ finding: { cause }, explanation }: ShownFinding): string | null {
  const statements = cause?.statements.filter(({ source }) => source !== null) ?? [];
  const source = (statements.find(({ role }) => role === 'harmful') ?? statements[0])?.source;
  if (source) return `${source.file}:${source.line}`;
  const steps = explanation?.steps.filter(({ code }) => code.length > 0) ?? [];
  const step = steps.find(({ kind }) => kind === 'crash') ?? steps.findLast(({ conflicts, failed }) => conflicts || failed);
  return step?.code[0] ?? null;
}

function pageFindingOf(shown: ShownFinding, clean: Redactor): PageFinding {
  const { finding, notes, commands, isOfSeed, run } = shown;
  const { name, details } = finding;
  const statements = (finding.cause?.statements ?? []).map((statement) => ({
    ...statement,
    sender: describeSender(finding, statement),
    text: statement.excerpt ?? statement.text,
  }));
  const cause = finding.cause === undefined ? null : { ...finding.cause, statements };
  const remedies = (finding.remedies ?? []).map((remedy) => ({ ...remedy, advice: wholeAdviceOf(remedy) }));
  const [requests, place] = [[minorReasonOf(finding), describeRequests(finding)].filter(Boolean).join('. ') || null, placeOf(shown)];
  const texts = redactValue({ name, headline: headlineOf(finding), details, requests, place, cause, remedies, notes, commands }, clean);
  const explanation = redactValue(shown.explanation, clean);
  const blamed = redactValue(finding.cause?.statements ?? [], clean);
  const roles = shown.roles?.length ? Object.fromEntries(shown.roles) : rolesOf(blamed, explanation?.steps ?? []);
  return { ...texts, steps: explanation && { explanation, roles, isTimed: run !== null }, isOfSeed, run };
}

export function findingsHtml(title: string, searched: JudgedSearch, shown: readonly ShownFinding[], redact: Redactor): string {
  const clean = (text: string): string => oneLine(redact(text));
  const { verdict, reason, notTested = [] } = searched.result;
  return htmlFindings({
    title: clean(title),
    verdict,
    reason: reason === undefined ? null : clean(reason),
    findings: shown.map((each) => pageFindingOf(each, clean)),
    review: (searched.review ?? []).map((item) => ({
      name: clean(item.name),
      summary: clean(headlineOf(item)),
      reason: clean(item.reason),
      accept: clean(acceptLine(item.name)),
    })),
    howToSettle: HOW_TO_SETTLE,
    notTested: notTested.map(clean),
    places: (searched.comparison?.places ?? []).map((place) => ({
      state: place.state,
      place: clean(describePlace(place)),
      statement: clean(place.statement),
      rivals: clean(place.rivals.join(', ')),
      result: clean(describeState(place)),
    })),
    notes: outcomeLines(searched, 'page').map(clean),
  });
}
