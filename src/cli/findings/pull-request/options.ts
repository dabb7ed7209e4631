/** The options that `simulate` and `check` share for a pull request. */
import type { Option } from '../../shell/verb.ts';

export const pullRequestOptions: readonly Option[] = [
  { name: 'sarif', kind: 'text', value: 'FILE', summary: 'write the findings as SARIF, for code scanning' },
  {
    name: 'write-test',
    kind: 'text',
    value: 'FILE',
    summary: 'write a regression test for each finding, for your test runner (.js, .ts) or the shell (.sh)',
  },
];
