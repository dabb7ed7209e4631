import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { readCopy } from '../../definition/index.ts';
import { CopyDraft } from './copy-draft.ts';

function temporaryFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'lc-copy-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  return folder;
}

async function renew(folder: string, dumps: Record<string, string>) {
  const draft = new CopyDraft(folder, true);
  for (const [name, text] of Object.entries(dumps)) {
    draft.removeDatabase('postgres', name);
    await draft.add(
      {
        kind: 'postgres',
        name,
        place: { path: name },
        async dump({ write }) {
          write(text);
          return { notes: [] };
        },
      },
      new AbortController().signal,
    );
  }
  draft.keep();
  return readCopy(folder).servers.postgres?.databases.map(({ file }) => readFileSync(join(folder, file), 'utf8'));
}

it('renewing one database keeps the other, and the main database stays the first', async () => {
  const folder = join(temporaryFolder(), 'copy');
  expect(await renew(folder, { audit: 'small', shop: 'the larger' })).toEqual(['the larger', 'small']);
  expect(await renew(folder, { audit: 'now the largest' })).toEqual(['the larger', 'now the largest']);
});

it("a folder with the user's own files is not replaced", () => {
  const folder = temporaryFolder();
  writeFileSync(join(folder, 'notes.txt'), '');
  expect(() => new CopyDraft(folder, false)).toThrow('holds notes.txt');
});
