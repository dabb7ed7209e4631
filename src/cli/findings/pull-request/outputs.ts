/** Adds the outputs for a pull request to the report of `simulate` or `check`: SARIF, annotations, the job summary and the regression test. */
import { resolve } from 'node:path';
import { exactNameOf, withAliases } from '../../../services/race-search/index.ts';
import { type Arguments, usageError } from '../../shell/arguments.ts';
import { isOnGitHub } from '../../shell/github.ts';
import { refuseUnwritable } from '../../shell/output-file.ts';
import type { Annotation, Io, PendingReport } from '../../shell/verb.ts';
import { renderJobSummary } from './job-summary.ts';
import { renderRegressionTest } from './regression-test.ts';
import { repositoryRoot } from './repository.ts';
import { renderSarif } from './sarif.ts';
import { type EndedSearch, type SearchReport, searchReportOf, truncate } from './search-report.ts';
import { testFormatOf } from './test-format.ts';

const FILE_OPTIONS = ['save', 'html', 'junit', 'sarif', 'write-test'];
const MOST_MESSAGE_CHARACTERS = 4000;

/** Throws before the search if one of its files could not be written after it. */
export function checkOutputFiles(args: Arguments): void {
  const optionByPath = new Map<string, string>();
  for (const option of FILE_OPTIONS.filter((name) => args.has(name))) {
    const path = args.text(option) as string;
    if (path === '' || path.endsWith('/'))
      throw usageError(`--${option} needs the name of a file, not ${JSON.stringify(path)}`, { option });
    const other = optionByPath.get(resolve(path));
    if (other !== undefined) throw usageError(`--${other} and --${option} both name ${path}: give each its own file`, { option });
    optionByPath.set(resolve(path), option);
    refuseUnwritable(path);
    if (option === 'write-test') testFormatOf(path);
  }
}

function annotationsOf({ title, verdict, gaps, findings }: SearchReport): readonly Annotation[] {
  const messageOf = (lines: readonly string[]): string => truncate(lines.join('\n'), MOST_MESSAGE_CHARACTERS);
  if (verdict === 'unknown') return [{ level: 'warning', title, message: messageOf(['No verdict:', ...gaps]) }];
  return findings.map(({ name, headline, lines, place }) => ({
    level: 'error',
    title,
    message: messageOf([`${name}: ${headline}`, ...lines]),
    place,
  }));
}

const operationsIn = (name: string): string | undefined => name.split(':')[1];

/**
 * Each finding gets a test for each group of operations that shows it, and so does the finding of `--only` once it is fixed.
 * A test accepts the other findings of its operations, which have their own tests. The test still fails on a new finding.
 */
function addRegressionTest(report: PendingReport, { findings, only, judged, redact }: EndedSearch, path: string): PendingReport {
  const checks = findings.flatMap(({ finding, fixCheck }) =>
    [exactNameOf(finding), ...(finding.namesOfOtherPairs ?? [])].map((name) => ({ name, fixCheck, aliases: withAliases(finding) })),
  );
  const name = String(only?.options.only);
  const hasAnswer = judged.result.verdict === 'pass' || judged.comparison?.gone !== undefined;
  if (only !== undefined && hasAnswer) checks.push({ name, fixCheck: only, aliases: [name] });
  const cases = checks.map(({ name, fixCheck: { words, options }, aliases }) => {
    if (options.only === undefined) return { name: redact(name), command: { words, options } };
    const isOther = (other: string): boolean => ![...aliases, name].some((own) => `${own}:`.startsWith(`${other}:`));
    const known = checks.map((check) => check.name).filter((other) => operationsIn(other) === operationsIn(name) && isOther(other));
    const accept = [...new Set([...[options.accept ?? []].flat().map(String), ...known])].map(redact);
    return { name: redact(name), command: { words, options: { ...options, only: redact(name), accept } } };
  });
  const outputWith = (text: string): PendingReport['output'] => [...report.output, { stream: 'err', text }];
  if (cases.length === 0) return { ...report, output: outputWith(`No finding: ${path} was not written.`) };
  const { content, command } = renderRegressionTest(path, cases);
  return { ...report, files: [...report.files, { path, content }], output: outputWith(`Regression test: ${command}`) };
}

export function withPullRequestOutputs(report: PendingReport, search: EndedSearch, args: Arguments, io: Io): PendingReport {
  const [sarif, test, summary] = [args.text('sarif'), args.text('write-test'), io.environment.GITHUB_STEP_SUMMARY];
  const tested = test === undefined ? report : addRegressionTest(report, search, test);
  if (sarif === undefined && !summary && !isOnGitHub(io)) return tested;
  const described = searchReportOf(search, repositoryRoot(io.environment));
  return {
    ...tested,
    files: [...tested.files, ...(sarif === undefined ? [] : [{ path: sarif, content: renderSarif(described) }])],
    annotations: isOnGitHub(io) ? annotationsOf(described) : [],
    summary: summary ? { path: summary, markdown: renderJobSummary(described) } : undefined,
  };
}
