import fs, { mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { nodeFiles, writeAtomically } from './write-atomically.ts';
import { writeAtomicallySync } from './write-atomically-sync.ts';
import type { WriteOptions } from './write-options.ts';

type Write = (fill: (fd: number) => void, options?: WriteOptions) => Promise<void>;

let [folder, path] = ['', ''];
/** What each sync was of, and what the file held at that moment. */
let syncs: string[] = [];
let directoryError: string | null = null;

function recordSync(fd: number): void {
  const isDirectory = fs.fstatSync(fd).isDirectory();
  syncs.push(`${isDirectory ? 'directory' : 'file'}: ${readFileSync(path, 'utf8')}`);
  if (isDirectory && directoryError !== null) throw Object.assign(new Error(directoryError), { code: directoryError });
}

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'lightcone-durable-'));
  [path, syncs, directoryError] = [join(folder, 'data'), [], null];
  writeFileSync(path, 'old');
  const { open } = fs.promises;
  vi.spyOn(fs, 'fsyncSync').mockImplementation(recordSync);
  vi.spyOn(fs.promises, 'open').mockImplementation(async (...args) => {
    const file = await open(...args);
    return Object.assign(file, { sync: async () => recordSync(file.fd) });
  });
  syncBuiltinESMExports();
});

afterEach(() => {
  vi.restoreAllMocks();
  syncBuiltinESMExports();
  rmSync(folder, { recursive: true });
});

const fillNew = (fd: number): void => writeFileSync(fd, 'new');
const contents = (): readonly string[] => readdirSync(folder).map((name) => readFileSync(join(folder, name), 'utf8'));

describe.skipIf(process.platform === 'win32').each<[string, Write]>([
  ['writeAtomically', (fill, options) => writeAtomically(nodeFiles(options), path, async ({ fd }) => fill(fd))],
  ['writeAtomicallySync', async (fill, options) => writeAtomicallySync(path, fill, { ...options, temporary: `${path}.tmp` })],
])('%s (needs POSIX)', (_name, write) => {
  it('syncs the file before the rename and the directory after it, and does not reuse a leftover', async () => {
    writeFileSync(`${path}.tmp`, 'left by a crash', { mode: 0o644 });
    await write(fillNew, { mode: 0o600 });
    expect([syncs, contents(), statSync(path).mode & 0o777]).toEqual([['file: old', 'directory: new'], ['new'], 0o600]);
  });

  it('leaves only the old file if the content fails halfway', async () => {
    const fill = (fd: number): void => {
      fillNew(fd);
      throw new Error('no space');
    };
    await expect(write(fill)).rejects.toThrow('no space');
    expect(contents()).toEqual(['old']);
  });

  it('keeps an existing file if it is exclusive', async () => {
    await expect(write(fillNew, { exclusive: true })).rejects.toMatchObject({ code: 'EEXIST' });
    expect(contents()).toEqual(['old']);
  });

  it('accepts a directory that cannot be synced only on request, and an I/O error never', async () => {
    directoryError = 'EINVAL';
    await expect(write(fillNew)).rejects.toThrow('EINVAL');
    await write(fillNew, { directorySync: 'if possible' });
    directoryError = 'EIO';
    await expect(write(fillNew, { directorySync: 'if possible' })).rejects.toThrow('EIO');
  });
});
