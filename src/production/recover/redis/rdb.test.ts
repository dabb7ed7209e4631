import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import fc from 'fast-check';
import { afterAll, expect, it } from 'vitest';
import { defectOfRdb, updateCrc64 } from './rdb.ts';

const folder = mkdtempSync(join(tmpdir(), 'lightcone-rdb-'));
afterAll(() => rmSync(folder, { recursive: true }));

function defectOf(bytes: Buffer, isComplete = false) {
  writeFileSync(join(folder, 'dump.rdb'), bytes);
  return defectOfRdb(join(folder, 'dump.rdb'), () => {}, isComplete);
}

const text = fc.array(fc.constantFrom(0, 0, 0xff, 7), { maxLength: 60 }).map((bytes) => [bytes.length, ...bytes]);
const snapshot = fc.record({ entries: fc.array(fc.tuple(text, text)), hasChecksum: fc.boolean() }).map(({ entries, hasChecksum }) => {
  const body = Buffer.from([...Buffer.from('REDIS0010'), ...entries.flatMap((entry) => [0, ...entry.flat()]), 0xff]);
  const checksum = Buffer.alloc(8);
  if (hasChecksum) updateCrc64(checksum, body);
  return Buffer.concat([body, checksum]);
});

it('the checksum has the check value of CRC-64/Jones, also in two pieces', () => {
  const checksum = Buffer.alloc(8);
  for (const piece of ['1234', '56789']) updateCrc64(checksum, Buffer.from(piece));
  expect(checksum.readBigUInt64LE()).toBe(0xe9c6d914c4b8d9can);
});

it('a snapshot is accepted whole, and refused if it is cut anywhere, with or without a checksum', async () => {
  await fc.assert(
    fc.asyncProperty(snapshot, fc.nat(), async (bytes, cut) => {
      expect(await defectOf(bytes, true)).toBeNull();
      expect(await defectOf(bytes.subarray(0, cut % bytes.length))).not.toBeNull();
    }),
    { seed: 1 },
  );
});
