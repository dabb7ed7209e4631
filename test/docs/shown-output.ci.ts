import assert from 'node:assert/strict';
import { cpSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { root } from '../../tools/modules.ts';
import { printed, transcriptsIn, withoutTimes } from '../../tools/transcripts.ts';
import { expectExcerpt } from '../support/excerpt.ts';

const read = (path: string): string => readFileSync(join(root, path), 'utf8');
const transcripts = transcriptsIn(read('docs/guides/first-bug.md'));

describe('what a new user reads first', () => {
  it('has a transcript', () => {
    expect(transcripts).toHaveLength(1);
  });

  it('shows the finding that `init program` and `simulate` print, apart from what `...` leaves out', {
    timeout: 180_000,
  }, () => {
    const project = mkdtempSync(join(tmpdir(), 'lightcone-readme-'));
    onTestFinished(() => rmSync(project, { recursive: true, force: true }));
    const manifest = { type: 'module', scripts: { start: 'node server.js' }, dependencies: { pg: '8' } };
    writeFileSync(join(project, 'package.json'), JSON.stringify(manifest));
    for (const path of ['server.js', 'openapi.yaml', 'migrations/schema.sql'])
      cpSync(join(root, 'examples', 'checkout', basename(path)), join(project, path));
    symlinkSync(join(root, 'node_modules'), join(project, 'node_modules'));
    const [, shown = ''] = /```text\n(FINDING[^`]+)```/.exec(read('docs/guides/your-repository.md')) ?? assert.fail('no finding is shown');
    expect(printed('init program', project)).toContain('1 of 1 that write succeed');
    expectExcerpt(printed('simulate ./lightcone/program.mjs --seeds 1 --parallel 1', project), shown);
  });

  it.each(transcripts)('$command prints what it shows (`npm run docs` rewrites it)', ({ command, shown }) => {
    expect(withoutTimes(printed(command))).toBe(withoutTimes(shown));
  });
});
