import { expect, test } from 'vitest';
import { type TestResult, type ValidationReport, validationDocument } from '../../clusters/suites/index.ts';
import { validationPage } from './validate-page.ts';

test('the page has the summary, the titles and the reasons that the terminal prints', () => {
  const fields = { scenariosPassed: 2, scenariosTested: 3 };
  const results: readonly TestResult[] = [
    { framework: 'B', test: 'split_brain_prevention', verdict: 'FAIL', violated: ['split-brain'], reason: 'a and b both led', fields },
  ];
  const document = validationDocument({ target: 'db', results, seed: 1, rerun: '' } as ValidationReport, {}, []);
  expect(validationPage(document, 'db', results)).toMatchObject({
    summary: expect.stringMatching(/^FAIL: db had a split brain/),
    checks: [{ check: 'Every kind of partition', result: { reason: 'a and b both led; 2 of 3 partitions passed' } }],
  });
});
