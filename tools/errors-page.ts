/** The reference page of the error codes, grouped by their exit codes. */
import { type ErrorKind, errorKinds, exitCodes } from '../src/base/core/index.ts';

const exitMeanings: { readonly [name in keyof typeof exitCodes]: string } = {
  pass: 'pass: all checks passed',
  violation: 'a violation was found',
  badInput: 'usage or bad input',
  unknown: 'unknown: undecided, or nothing was tested',
  thresholdMissed: 'a threshold was missed',
  environment: 'an error of the environment, or an operation that was refused or never answered',
  interrupted:
    'interrupted (Ctrl-C) before a verdict; the output contains what was decided until then. If a violation was found, the exit code is 1',
};

const capitalised = (text: string): string => `${text[0]?.toUpperCase()}${text.slice(1)}`;

function errorsWithExit(exitCode: number): string[] {
  const items = Object.entries<ErrorKind>(errorKinds)
    .filter(([, { exit }]) => exit === exitCode)
    .map(
      ([code, { summary, advice, definite }]) => `* \`${code}\`${definite ? '' : ' (not definite)'}: ${summary}. ${capitalised(advice)}.`,
    );
  return items.length === 0 ? [] : [`## Errors with exit code ${exitCode}`, '', ...items, ''];
}

export function errorsPage(): string {
  return [
    '# Errors',
    '',
    'Every operating error is a `LightconeError` with one of these codes. On the command line it is one sentence with the code and the',
    'offending value. An error is *definite* if the operation certainly did not take effect; the others are marked. `npm run docs` generates this page from',
    '`src/base/core/error-kinds.ts`.',
    '',
    '## Exit codes',
    '',
    '| exit | meaning |',
    '|---|---|',
    ...Object.entries(exitCodes).map(([name, code]) => `| ${code} | ${exitMeanings[name as keyof typeof exitCodes]} |`),
    '',
    ...Object.values(exitCodes).flatMap(errorsWithExit),
  ].join('\n');
}
