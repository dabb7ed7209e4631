/** The guide to a protocol of one's own, step by step. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { root } from '../../tools/modules.ts';
import { printed } from '../../tools/transcripts.ts';

const guide = readFileSync(join(root, 'docs/guides/your-own-protocol.md'), 'utf8');
const [, text = ''] = /```ts\n([\s\S]*?)```/.exec(guide) ?? [];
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

/** What `simulate` prints for the first file of the guide with one change, as one line. */
function changed(from: string, to: string, options: string): string {
  writeFileSync(join(folder, 'changed.ts'), text.replace(from, to));
  return printed(`simulate ./changed.ts ${options}`, folder).replace(/\s+/g, ' ');
}

it.each(['--seed 20', '--explore'])('an error in a node names its file and line: %s', (options) => {
  const line = text.split('\n').findIndex((each) => each.includes('values[key] = value')) + 1;
  expect(changed('values[key] = value', "JSON.parse('{')", options)).toMatch(
    new RegExp(`node-failed: SyntaxError: .*, at changed.ts:${line} `),
  );
});

it.each(['0', '99', '"2"'])('a message to %s is a violation that names the receiver', (to) => {
  expect(changed('out.send(other', `out.send(${to}`, '--seed 20')).toContain(`sends to ${to}, which is not a node`);
});

it('a scenario passes its settings to the protocol that it names', () => {
  const scenario = { scenario: 1, name: 's', target: 'copies', nodes: 2, workload: { kind: 'register', clients: 2, operations: 10 } };
  writeFileSync(join(folder, 's.json'), JSON.stringify({ ...scenario, settings: { size: 7 } }));
  const create =
    'settings: { size: 1 }, create: (id, peers, { settings }) => ({ step() { throw new Error("size " + settings.size); } }), //';
  expect(changed('create:', create, '--scenario s.json')).toContain('size 7');
});
