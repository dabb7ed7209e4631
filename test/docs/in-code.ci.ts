import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { root } from '../../tools/modules.ts';

const guide = readFileSync(join(root, 'docs/guides/in-code.md'), 'utf8');
const programs = [...guide.matchAll(/```ts\n(.*?)```\n\n```text\n(.*?)```/gs)].map(([, code = '', shown = '']) => ({ code, shown }));

describe('the guide to checks in code', () => {
  it.each(programs)('program %# prints what the guide shows', ({ code, shown }) => {
    const printed = execFileSync(process.execPath, ['--input-type=module-typescript', '--eval', code], { cwd: root, encoding: 'utf8' });
    expect(printed).toBe(shown);
  });

  it('shows two programs, and a workload that stands in the example', () => {
    expect(programs).toHaveLength(2);
    const [, workload = 'none'] = /\n\n(const accounts = .*?)```/s.exec(guide) ?? [];
    expect(readFileSync(join(root, 'examples/accounts/system.ts'), 'utf8')).toContain(workload);
  });
});
