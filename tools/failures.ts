/** The failures of a run of Vitest, and the texts in which they are kept. */
import { stripVTControlCharacters } from 'node:util';
import type { SerializedError, TestModule } from 'vitest/node';

export interface Failure {
  readonly name: string;
  readonly errors: readonly SerializedError[];
}

/** CI keeps only the end of its output, so the summary has to stay short. */
const SUMMARY = { explainedFailures: 10, lines: 30, lineLength: 300 };

/** An error in the import or in a hook belongs to its file or suite. */
export function failuresOf(module: TestModule): Failure[] {
  const path = module.relativeModuleId;
  const suites = [...module.children.allSuites()].map((suite) => ({ name: `${path}: ${suite.fullName}`, errors: suite.errors() }));
  const tests = [...module.children.allTests('failed')].map((test) => ({
    name: `${path}: ${test.fullName}`,
    errors: test.result().errors ?? [],
  }));
  const failures = [...[{ name: path, errors: module.errors() }, ...suites].filter(({ errors }) => errors.length > 0), ...tests];
  return failures.length === 0 && module.state() === 'failed' ? [{ name: path, errors: [] }] : failures;
}

/** The place comes before the difference, which may be long. */
function linesOf({ name = 'Error', message, stack = '', diff, cause }: SerializedError): string[] {
  const frames = stack.split('\n').filter((line) => /^\s+at /.test(line) && !/node_modules|node:internal/.test(line));
  const text = [`${name}: ${message}`, ...frames, ...(typeof diff === 'string' ? [diff] : [])].join('\n');
  return [...stripVTControlCharacters(text).split('\n'), ...(cause ? ['Caused by:', ...linesOf(cause)] : [])];
}

const indent = (line: string): string => `    ${line}`.trimEnd();

export const describeFailure = ({ name, errors }: Failure): string[] => [`failed: ${name}`, ...errors.flatMap(linesOf).map(indent)];

/** Names every failure, and gives the first failures the start of their messages. */
export function summarizeFailures(failures: readonly Failure[]): string[] {
  return failures.flatMap((failure, i) => {
    const [title = '', ...details] = describeFailure(failure);
    const shown = i < SUMMARY.explainedFailures ? details.slice(0, SUMMARY.lines) : [];
    return [title, ...shown.map((line) => line.slice(0, SUMMARY.lineLength))];
  });
}
