import { createHash } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import fc from 'fast-check';
import { afterAll, expect, it } from 'vitest';
import { revisionOfSnapshot } from './snapshot-file.ts';

const PAGE = 1024;
const folder = mkdtempSync(join(tmpdir(), 'lightcone-snapshot-'));
afterAll(() => rmSync(folder, { recursive: true }));

function revisionOf(bytes: Buffer) {
  writeFileSync(join(folder, 'snapshot.db'), bytes);
  return revisionOfSnapshot(join(folder, 'snapshot.db'), () => {});
}

const words = (...values: number[]) => Buffer.from(Uint32Array.from(values).buffer);
const revision = (main: number) => Buffer.concat([words(main, 0).reverse(), Buffer.from('_'), Buffer.alloc(8)]);
const signed = (bytes: Buffer) => Buffer.concat([bytes, createHash('sha256').update(bytes).digest()]);

function leaf(entries: readonly (readonly [Buffer, Buffer])[]) {
  let at = 16 * entries.length;
  const elements = entries.map(([key, value], i) => {
    at += key.length + value.length;
    return words(0, at - key.length - value.length - 16 * i, key.length, value.length);
  });
  return Buffer.concat([words(0, 0, 2 + (entries.length << 16), 0), ...elements, ...entries.flat()]);
}

/** The bucket `key` is a branch with two leaves, and the bucket `meta` is inline. */
function database(revisions: readonly number[], compacted: number) {
  const keys = revisions.toSorted((a, b) => a - b).map((main) => [revision(main), Buffer.from('v')] as const);
  const meta = (root: number, transaction: number) => words(0, 0, 4, 0, 0xed0cdaed, 2, PAGE, 0, root, 0, 0, 0, 0, 0, 0, 0, transaction, 0);
  const root = leaf([
    [Buffer.from('key'), words(3, 0, 0, 0)],
    [Buffer.from('meta'), Buffer.concat([words(0, 0, 0, 0), leaf([[Buffer.from('finishedCompactRev'), revision(compacted)]])])],
  ]);
  const branch = words(0, 0, 1 + (2 << 16), 0, 0, 0, 4, 0, 0, 0, 5, 0);
  const pages = [meta(99, 6), meta(2, 7), root, branch, leaf(keys.slice(0, 3)), leaf(keys.slice(3))];
  return Buffer.concat(pages.map((page) => Buffer.concat([page], PAGE)));
}

const contents = fc.tuple(fc.array(fc.nat(), { maxLength: 10 }), fc.nat());

it('the revision of a snapshot is that of its last key or of its compaction', async () => {
  await fc.assert(
    fc.asyncProperty(contents, async ([revisions, compacted]) => {
      expect(await revisionOf(signed(database(revisions, compacted)))).toBe(Math.max(1, compacted, ...revisions));
    }),
    { seed: 1 },
  );
});

it('a snapshot that is cut or altered is refused, and a malformed database throws nothing', async () => {
  await fc.assert(
    fc.asyncProperty(contents, fc.nat(5), fc.nat(80), fc.integer({ min: 1, max: 255 }), async (content, page, offset, flipped) => {
      const [bytes, at] = [signed(database(...content)), page * PAGE + offset];
      expect(await revisionOf(bytes.subarray(0, at))).toBeTypeOf('string');
      bytes[at] = (bytes[at] as number) ^ flipped;
      expect(await revisionOf(bytes)).toBe('its checksum is wrong');
      await revisionOf(signed(bytes.subarray(0, -32)));
    }),
    { seed: 1 },
  );
});
