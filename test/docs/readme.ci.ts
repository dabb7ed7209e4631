import assert from 'node:assert/strict';
import { cpSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { root } from '../../tools/modules.ts';
import { printed, transcriptsIn, withoutTimes } from '../../tools/transcripts.ts';

const read = (path: string): string => readFileSync(join(root, path), 'utf8');
const transcripts = ['README.md', 'docs/guides/first-bug.md'].map(read).flatMap(transcriptsIn);

describe('what a new user reads first', () => {
  it('has transcripts', () => {
    expect(transcripts).toHaveLength(2);
  });

  it('shows the finding that `init program` and `simulate` print, apart from its times and what `...` leaves out', {
    timeout: 180_000,
  }, () => {
    const project = mkdtempSync(join(tmpdir(), 'lightcone-readme-'));
    onTestFinished(() => rmSync(project, { recursive: true, force: true }));
    const manifest = { type: 'module', scripts: { start: 'node server.js' }, dependencies: { pg: '8' } };
    writeFileSync(join(project, 'package.json'), JSON.stringify(manifest));
    for (const path of ['server.js', 'openapi.yaml', 'migrations/schema.sql'])
      cpSync(join(root, 'examples', 'checkout', basename(path)), join(project, path));
    symlinkSync(join(root, 'node_modules'), join(project, 'node_modules'));
    const blocks = /^npx lightcone (init [^#]*?) *#.*\nnpx lightcone (.*)\n```\n[^`]+```text\n([^`]+)```/m;
    const [, init, simulate, shown] = blocks.exec(read('README.md')) ?? assert.fail('the README shows no finding');
    expect(printed(String(init), project)).toContain('1 of 1 that write succeed');
    const normalise = (text: string): string =>
      text
        .replace(/[\d.]+ ms/g, '')
        .replace(/\s+/g, ' ')
        .trim();
    let rest = normalise(printed(`${simulate} --seeds 1`, project));
    for (const piece of String(shown).split('...').map(normalise)) {
      expect(rest).toContain(piece);
      rest = rest.slice(rest.indexOf(piece) + piece.length);
    }
  });

  it.each(transcripts)('$command prints what it shows (`npm run docs` rewrites it)', ({ command, shown }) => {
    expect(withoutTimes(printed(command))).toBe(withoutTimes(shown));
  });
});
