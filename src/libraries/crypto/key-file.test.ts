import fs, { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test, vi } from 'vitest';
import { generateKeyFile, loadNodeKey, nodeKeyOf, saveNodeKey } from './index.ts';

const folder = mkdtempSync(join(tmpdir(), 'lightcone-key-file-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

test('a flipped bit in a key file never gives another key', () => {
  const path = join(folder, 'flipped');
  const key = nodeKeyOf(3, new Uint8Array(32).fill(1), new Uint8Array(32).fill(2));
  saveNodeKey(path, key);
  const whole = readFileSync(path);
  for (let at = 0; at < whole.length; at++) {
    writeFileSync(path, whole.with(at, (whole[at] as number) ^ 1));
    let loaded: unknown;
    try {
      loaded = loadNodeKey(path).publicKey;
    } catch (error) {
      expect(error).toMatchObject({ code: 'LC_KEY' });
      continue;
    }
    expect(loaded, `byte ${at}`).toEqual(key.publicKey);
  }
});

test('a full disk leaves no key file that blocks the next attempt', () => {
  const path = join(folder, 'full');
  const spy = vi.spyOn(fs, 'fsyncSync').mockImplementation(() => {
    throw Object.assign(new Error('full'), { code: 'ENOSPC' });
  });
  syncBuiltinESMExports();
  try {
    expect(() => generateKeyFile(path)).toThrow(`the key file ${path} cannot be written (ENOSPC)`);
  } finally {
    spy.mockRestore();
    syncBuiltinESMExports();
  }
  expect(existsSync(path)).toBe(false);
  expect(generateKeyFile(path).publicKey).toEqual(loadNodeKey(path).publicKey);
});
