/** What SARIF, annotations and the job summary say about a search. Its texts are redacted, and its paths begin at the repository's root. */
import { existsSync } from 'node:fs';
import { basename } from 'node:path';
import { describeRequests, type JudgedSearch, outcomeLines, remedyLines, sortRemedies } from '../../../services/findings/index.ts';
import type { BlamedStatement } from '../../../services/race-search/index.ts';
import { oneLine } from '../../../verdicts/report/index.ts';
import { commandLine } from '../../shell/rerun.ts';
import type { Report, ReportedFinding } from '../report.ts';
import { pathWithin } from './repository.ts';

type FoundProblem = Pick<ReportedFinding, 'finding' | 'steps' | 'fixCheck'>;

/** The parts of a report that the outputs for a pull request read. */
export type EndedSearch = Pick<Report, 'verb' | 'file' | 'judged' | 'only' | 'redact'> & { readonly findings: readonly FoundProblem[] };

export interface Place {
  readonly file: string;
  readonly line: number;
  /** What happens there. */
  readonly text: string;
}

export interface Alert {
  readonly name: string;
  /** Keeps an alert of an earlier release open, if the finding had another name there. */
  readonly releasedName?: string;
  readonly headline: string;
  /** The details, the cause, the remedy and the command that checks a fix. */
  readonly lines: readonly string[];
  readonly place: Place;
  readonly related: readonly Place[];
}

export interface SearchReport {
  /** Such as `lightcone check program.mjs`. */
  readonly title: string;
  readonly verdict: JudgedSearch['result']['verdict'];
  /** Why the search may have missed findings. Empty if it was complete. */
  readonly gaps: readonly string[];
  readonly findings: readonly Alert[];
  readonly review: readonly Alert[];
  readonly accepted: JudgedSearch['accepted'];
  /** What was covered, accepted and not tested. */
  readonly notes: readonly string[];
}

const ROLE_ORDER: readonly BlamedStatement['role'][] = ['harmful', 'first', 'rival'];
const MOST_PLACES = 10;

function placesOf({ finding, steps }: FoundProblem, root: string): readonly Place[] {
  const blamed = (finding.cause?.statements ?? [])
    .toSorted((a, b) => ROLE_ORDER.indexOf(a.role) - ROLE_ORDER.indexOf(b.role))
    .flatMap(({ source, operation, text }) => (source === null ? [] : { ...source, text: `${operation}: ${text}` }));
  const ofSteps = steps.flatMap(({ text, source }) => {
    const [, file, line] = /^.*? \((.+?):(\d+)(?::\d+)?\)$/.exec(source) ?? /^(.+?):(\d+)(?::\d+)?$/.exec(source) ?? [];
    return file === undefined ? [] : { file, line: Number(line), text };
  });
  const places: Place[] = [];
  for (const { file: path, line, text } of blamed.length > 0 ? blamed : ofSteps) {
    const file = existsSync(path) ? pathWithin(root, path) : null;
    if (file === null || line < 1 || file.split('/').includes('node_modules')) continue;
    if (!places.some((other) => other.file === file && other.line === line)) places.push({ file, line, text });
  }
  return places.slice(0, MOST_PLACES);
}

export function searchReportOf({ verb, file, judged, findings, redact }: EndedSearch, root: string): SearchReport {
  const clean = (text: string): string => oneLine(redact(text));
  const definition = { file: pathWithin(root, file) ?? basename(file), line: 1, text: 'the definition of the program' };
  const alertOf = (problem: FoundProblem): Alert => {
    const { name, releasedName = name, harm, summary, details, cause, remedies = [] } = problem.finding;
    const [place = definition, ...related] = placesOf(problem, root).map((each) => ({ ...each, text: clean(each.text) }));
    const best = sortRemedies(remedies).filter(({ status }, i) => i === 0 && status !== 'fails');
    const requests = describeRequests(problem.finding);
    const lines = [
      ...(requests === null ? [] : [`${requests}.`]),
      ...(cause === undefined ? [] : [`Cause (${cause.kind}): ${cause.explanation}`]),
      ...remedyLines(best, Number.POSITIVE_INFINITY),
      `To check a fix: ${commandLine(problem.fixCheck)}`,
      ...details,
    ];
    return {
      name: clean(name),
      releasedName: clean(releasedName),
      headline: clean(harm ?? summary),
      lines: lines.map(clean),
      place,
      related,
    };
  };
  const { result, left, error, comparison, review = [], accepted, unconfirmed } = judged;
  const open = [...left.map((part) => `not covered yet: ${part}`), ...unconfirmed.map(({ finding }) => `not confirmed: ${finding.name}`)];
  const gaps =
    result.verdict === 'unknown'
      ? [result.reason ?? 'interrupted']
      : [...(comparison?.gaps ?? []), ...open, ...(error === undefined ? [] : [error])];
  return {
    title: oneLine(`lightcone ${verb} ${file}`),
    verdict: result.verdict,
    gaps: gaps.map(clean),
    findings: findings.map(alertOf),
    review: review.map(({ name, summary, reason }) => ({
      name: clean(name),
      headline: clean(summary),
      lines: [clean(`May be harmless: ${reason}`)],
      place: definition,
      related: [],
    })),
    accepted: accepted.map(({ name, reason }) => ({ name: clean(name), reason: clean(reason) })),
    notes: [...outcomeLines(judged), ...(result.notTested ?? []).map((limit) => `not tested: ${limit}`)].map(clean),
  };
}

/** Cuts a text to `most` UTF-16 code units, but not within a character. */
export const truncate = (text: string, most: number): string =>
  text.length <= most ? text : `${text.slice(0, most - 3).replace(/[\ud800-\udbff]$/, '')}...`;
