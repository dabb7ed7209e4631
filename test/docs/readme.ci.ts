import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { root } from '../../tools/modules.ts';
import { printed, transcriptsIn, withoutTimes } from '../../tools/transcripts.ts';

const readme = readFileSync(join(root, 'README.md'), 'utf8');
const guide = readFileSync(join(root, 'docs', 'guides', 'first-bug.md'), 'utf8');
const transcripts = [readme, guide].flatMap(transcriptsIn);

describe('what a new user reads first', () => {
  it('has transcripts', () => {
    expect([readme, guide].map((page) => transcriptsIn(page).length)).toEqual([1, 1]);
  });

  it('has a program that says what is promised', () => {
    const folder = mkdtempSync(join(tmpdir(), 'lightcone-readme-'));
    const [, program = ''] = /```ts\n([\s\S]*?)```/.exec(readme) ?? [];
    writeFileSync(join(folder, 'program.ts'), program);
    const run = [join(root, 'test', 'released', 'print.ts'), join(folder, 'program.ts')];
    const { stdout } = spawnSync(process.execPath, run, { encoding: 'utf8' });
    rmSync(folder, { recursive: true });
    expect(stdout).toMatch(/^violation \[[\s\S]*read x=null/);
  });

  it.each(transcripts)('$command prints what it shows (`npm run docs` rewrites it)', ({ command, shown }) => {
    expect(withoutTimes(printed(command))).toBe(withoutTimes(shown));
  });
});
