import { beforeAll, describe, expect, it } from 'vitest';
import { installFrameworks } from '../frameworks/install.ts';
import { careful, careless, firstLoss, libraries, runOfNotes } from './sqlite-notes.ts';

const alone = new Map<string, string>();

beforeAll(async () => {
  installFrameworks();
  for (const library of libraries) alone.set(library, (await runOfNotes(library, careful, 3)).hash);
}, 10 * 60_000);

it('in WAL mode node:sqlite waits for the disk, and better-sqlite3 does not', async () => {
  const settings = { SETTINGS: 'PRAGMA journal_mode=WAL' };
  expect(await firstLoss('node:sqlite', settings, 50)).toBeNull();
  expect(await firstLoss('better-sqlite3', settings, 50)).not.toBeNull();
});

describe.each(libraries)('notes in SQLite by %s', (library) => {
  it('are kept in 50 seeds of kills and power cuts', async () => {
    expect(await firstLoss(library, careful, 50)).toBeNull();
  });

  it.each(careless)('are lost with %j', async (settings) => {
    expect(await firstLoss(library, settings, 50)).not.toBeNull();
  });

  it('and a run is the same to the byte, before fifty others and after them', async () => {
    expect((await runOfNotes(library, careful, 3)).hash).toBe(alone.get(library));
  });
});
