/** The example of the guide to a protocol of one's own, with its bug and with its fix. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { root } from '../../tools/modules.ts';
import { printed } from '../../tools/transcripts.ts';

const guide = readFileSync(join(root, 'docs/guides/your-own-protocol.md'), 'utf8');
const folder = mkdtempSync(join(tmpdir(), 'lightcone-protocol-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

it('the example has a bug, which the line of the guide mends', () => {
  expect(printed('init protocol', folder)).toContain('Next: npx lightcone simulate ./lightcone/my-protocol.ts');
  expect(printed('simulate ./lightcone/my-protocol.ts', folder)).toMatch(/^VIOLATION {2}linearizability at seed/m);
  const [, wrong = '', right = ''] = /^-(.*)\n\+(.*)$/m.exec(guide) ?? [];
  const file = join(folder, 'lightcone/my-protocol.ts');
  const before = readFileSync(file, 'utf8');
  const mended = before.replace(wrong, right);
  expect(mended).not.toBe(before);
  writeFileSync(file, mended);
  const passed = printed('simulate ./lightcone/my-protocol.ts --seeds 150', folder);
  expect(passed).toContain('PASS    no violation in 150 seeds');
  expect(passed.replace(/\s+/g, ' ')).toContain('any goal that needs a leader');
  expect(passed).not.toContain('leader-crashed');
  expect(printed('simulate ./lightcone/my-protocol.ts --mutant one-is-enough --seeds 20', folder)).toContain('VIOLATION');
});
