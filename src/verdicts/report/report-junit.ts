/** A report as JUnit XML, with one test case per check. A violation is a failure, unknown is an error, skip is skipped. */
import { conclude } from '../checkers/index.ts';
import type { CheckOutcome, HistoryReport } from './report.ts';

/** A CI server shows a file of skipped cases as green, so such a report gets a case that is not. */
function casesOf({ checks, verdict }: HistoryReport): readonly CheckOutcome[] {
  if (verdict !== 'skip') return checks;
  const result = { ...conclude(verdict, {}), anomalies: [], counterexample: null, stats: {} };
  return [...checks, { check: 'evidence', result, durationMs: 0 }];
}

export function renderJunit(report: HistoryReport): string {
  return renderJunitSuite({ command: 'lightcone check', source: report.source, cases: casesOf(report), otherMs: report.readMs });
}

export interface JunitSuite {
  readonly command: string;
  readonly source: string;
  readonly cases: readonly CheckOutcome[];
  /** The time that belongs to no case. */
  readonly otherMs?: number;
}

export function renderJunitSuite({ command, source, cases: checks, otherMs = 0 }: JunitSuite): string {
  const count = (verdict: string) => checks.filter(({ result }) => result.verdict === verdict).length;
  const seconds = (checks.reduce((sum, { durationMs }) => sum + durationMs, otherMs) / 1000).toFixed(3);
  const totals = `tests="${checks.length}" failures="${count('violation')}" errors="${count('unknown')}" skipped="${count('skip')}" time="${seconds}"`;
  const cases = checks.map((outcome) => renderCase(outcome, source));
  return [
    '<?xml version="1.0" encoding="UTF-8"?>',
    `<testsuites name="${escapeXml(command)}" ${totals}>`,
    `  <testsuite name="${escapeXml(source)}" ${totals}>`,
    ...cases,
    '  </testsuite>',
    '</testsuites>',
    '',
  ].join('\n');
}

function renderCase({ check, result, durationMs }: CheckOutcome, source: string): string {
  const head = `    <testcase classname="${escapeXml(source)}" name="${escapeXml(check)}" time="${(durationMs / 1000).toFixed(3)}"`;
  const reason = escapeXml(result.reason ?? '');
  switch (result.verdict) {
    case 'pass':
      return reason === '' ? `${head}/>` : `${head}><system-out>${reason}</system-out></testcase>`;
    case 'skip':
      return `${head}><skipped message="${reason}"/></testcase>`;
    case 'unknown':
      return `${head}><error type="unknown" message="${reason}"/></testcase>`;
    case 'violation': {
      const [first] = result.anomalies;
      const told = [...result.anomalies.map(({ message }) => message), '', ...(result.counterexample?.story ?? [])].join('\n');
      return `${head}><failure type="${escapeXml(first?.kind ?? 'violation')}" message="${escapeXml(first?.message ?? '')}">${escapeXml(told)}</failure></testcase>`;
    }
  }
}

/**
 * Escapes text for XML 1.0, for content and double-quoted attributes. Control characters and lone surrogates, which XML
 * cannot hold, become U+FFFD.
 */
export function escapeXml(text: string): string {
  let safe = '';
  for (const char of text) {
    const code = char.codePointAt(0) as number;
    const allowed =
      code === 9 || code === 10 || code === 13 || (code >= 0x20 && code <= 0xd7ff) || (code >= 0xe000 && code <= 0xfffd) || code >= 0x10000;
    safe += allowed ? (entities[char] ?? char) : '\ufffd';
  }
  return safe;
}

const entities: { readonly [char: string]: string } = {
  '&': '&amp;',
  '<': '&lt;',
  '>': '&gt;',
  '"': '&quot;',
  '\t': '&#9;',
  '\n': '&#10;',
  '\r': '&#13;',
};
