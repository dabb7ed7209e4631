import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { afterAll, expect, test } from 'vitest';
import { checkHistory } from './history.ts';
import { openHistory } from './history-input.ts';

const folder = mkdtempSync(join(tmpdir(), 'lightcone-input-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

function saved(name: string, content: string | Uint8Array): string {
  const path = join(folder, name);
  writeFileSync(path, content);
  return path;
}

const log = '0\t:invoke\t:write\t1\n0\t:ok\t:write\t1\n1\t:invoke\t:read\tnil\n1\t:ok\t:read\tnil\n';

test('a history packed with gzip is told from its content, also in several parts', async () => {
  const [first, second] = [log.slice(0, 30), log.slice(30)];
  for (const packed of [gzipSync(log), Buffer.concat([gzipSync(first), gzipSync(second)])]) {
    const report = await checkHistory({ path: saved('history.txt', packed) });
    expect([report.verdict, report.view.history.count, report.bytes]).toEqual(['violation', 2, packed.length]);
  }
});

test('what unpacks to more than the limit is refused before it is there', async () => {
  const path = saved('large.gz', gzipSync(Buffer.alloc(50e6)));
  const input = await openHistory(path, 'in', 1e6);
  let bytes = 0;
  const readAll = async (): Promise<void> => {
    for await (const piece of input.pieces) bytes += piece.length;
  };
  await expect(readAll()).rejects.toThrow('in unpacks to more than 1000000 bytes');
  expect(bytes).toBeLessThanOrEqual(1e6);
});

test.each<readonly [string, Uint8Array, string]>([
  ['cut.gz', gzipSync(log).subarray(0, 30), 'is a damaged gzip file: it ends too early'],
  ['bad.gz', gzipSync(log).fill(7, 20, 24), 'is a damaged gzip file: its content'],
  ['packed.zip', Uint8Array.of(0x50, 0x4b, 3, 4, 0, 0), 'is a zip archive: unpack it first'],
])('%s is refused in one sentence', async (name, content, sentence) => {
  await expect(checkHistory({ path: saved(name, content) })).rejects.toThrow(sentence);
});
