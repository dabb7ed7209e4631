import { expect, it } from 'vitest';
import { checkCases, covers } from './check-cases.ts';
import { codeBlocksOf, hasCheck, shownChecks } from './shown-checks.ts';

it('each check of the manual and the templates has a case in check-cases.ts', () => {
  expect(shownChecks.filter((shown) => !checkCases.some((each) => covers(each, shown)))).toEqual([]);
});

it.each(checkCases)('the case $marker matches exactly one check of $page', (each) => {
  expect(shownChecks.filter((shown) => covers(each, shown))).toHaveLength(1);
});

it.each([
  'check({ sql }) {',
  'async check() {',
  'check: async ({ sql }) => true,',
  'check: hasNoDuplicates,',
  'const check = () => true;',
  'export function check({ mail }: CheckContext): boolean {',
  "model: 'kv',",
  'simulateProgram(program, scenario)',
])('the scan recognises the check in %s', (code) => {
  expect(codeBlocksOf(`Text\n\n\`\`\`js\n${code}\n\`\`\`\n`).map(hasCheck)).toEqual([true]);
});

it.each(["checks: [{ check: 'linearizability' }]", 'checkProgram(program)', 'const { check, ...rest } = program;'])(
  'the scan finds no check in %s',
  (code) => expect(hasCheck(code)).toBe(false),
);
