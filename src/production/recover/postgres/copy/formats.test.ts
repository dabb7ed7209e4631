import { createHash } from 'node:crypto';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { BadCopy } from './bad-copy.ts';
import { crc32c } from './crc32c.ts';
import { findServer } from './local-programs.ts';
import { parseManifest } from './manifest.ts';
import { readTar } from './tar.ts';
import { WalCheck, walFileName } from './wal-check.ts';

const SEEDED = { seed: 20, numRuns: 100 };
const bytes = (maxLength: number) => fc.uint8Array({ maxLength, size: 'max' }).map((array) => Buffer.from(array));
const inChunks = (whole: Buffer, size: number) =>
  Array.from({ length: Math.ceil(whole.length / size) }, (_, i) => whole.subarray(i * size, (i + 1) * size));

function flipped(whole: Buffer, at: number) {
  const copy = Buffer.from(whole);
  copy.writeUInt8(copy.readUInt8(at) ^ 1, at);
  return copy;
}

it('CRC-32C has the values of RFC 3720, however the bytes are divided', () => {
  expect([crc32c(Buffer.alloc(32)), crc32c(Buffer.alloc(32, 0xff)), crc32c(Buffer.from('123456789'))]).toEqual([
    0x8a9136aa, 0x62a8ab43, 0xe3069283,
  ]);
  fc.assert(
    fc.property(bytes(100), fc.integer({ min: 1, max: 20 }), (whole, size) => {
      expect(inChunks(whole, size).reduce((crc, chunk) => crc32c(chunk, crc), 0)).toBe(crc32c(whole));
    }),
    SEEDED,
  );
});

it('a missing version of PostgreSQL is named with its package', () => {
  expect(() => findServer(99, '')).toThrow('needs the server of PostgreSQL 99, which is not here: install it (Debian: postgresql-99)');
});

describe('a tar archive', () => {
  function tarOf(files: readonly (readonly [string, Buffer])[], hasBinarySizes = false) {
    const blocks = files.flatMap(([path, contents]) => {
      const header = Buffer.alloc(512).fill(' ', 148, 156);
      header.write(path);
      if (hasBinarySizes) header.fill(0x80, 124, 125).writeUInt32BE(contents.length, 132);
      else header.write(contents.length.toString(8).padStart(11, '0'), 124);
      header.write(`${header.reduce((sum, byte) => sum + byte, 0).toString(8)}\0`, 148);
      return [header, contents, Buffer.alloc(-contents.length & 511)];
    });
    return Buffer.concat([...blocks, Buffer.alloc(512)]);
  }

  async function filesOf(chunks: readonly Buffer[]) {
    const files: [string, Buffer][] = [];
    await readTar(chunks, 'a.tar', ({ path }) => {
      const parts: Buffer[] = [];
      return { write: (part) => parts.push(part), end: () => files.push([path, Buffer.concat(parts)]) };
    });
    return files;
  }

  const files = fc.array(fc.tuple(fc.stringMatching(/^[a-z]{1,9}(\/\d{1,9})?$/), bytes(1100)), { maxLength: 4 });

  it('gives back its files, whatever the size of the chunks', () =>
    fc.assert(
      fc.asyncProperty(files, fc.boolean(), fc.integer({ min: 1, max: 1500 }), async (written, isBinary, size) => {
        expect(await filesOf(inChunks(tarOf(written, isBinary), size))).toEqual(written);
      }),
      SEEDED,
    ));

  it('is refused wherever it is cut', () =>
    fc.assert(
      fc.asyncProperty(files, fc.nat(), async (written, at) => {
        const whole = tarOf(written);
        await expect(filesOf([whole.subarray(0, at % whole.length)])).rejects.toThrow('a.tar is cut short');
      }),
      SEEDED,
    ));

  it('is refused with a damaged header, or a path that leaves its folder', async () => {
    await expect(filesOf([flipped(tarOf([['a', Buffer.alloc(1)]]), 3)])).rejects.toThrow('a.tar has a damaged header');
    await expect(filesOf([tarOf([['a/../../b', Buffer.alloc(1)]])])).rejects.toThrow('leads out of its folder');
  });
});

it('a manifest gives its files and its WAL, and is refused if any bit has changed', () => {
  const body = `{ "PostgreSQL-Backup-Manifest-Version": 1,
"Files": [{ "Encoded-Path": "612f62", "Size": 3, "Checksum-Algorithm": "CRC32C", "Checksum": "0a0b0c0d" }],
"WAL-Ranges": [{ "Timeline": 2, "Start-LSN": "0/30", "End-LSN": "1/0" }, { "Timeline": 1, "Start-LSN": "0/28", "End-LSN": "0/30" }],
`;
  const whole = Buffer.from(`${body}"Manifest-Checksum": "${createHash('sha256').update(body).digest('hex')}"}\n`);
  expect(parseManifest(whole)).toEqual({
    files: new Map([['a/b', { size: 3, algorithm: 'CRC32C', checksum: '0a0b0c0d' }]]),
    ranges: [
      { timeline: 1, start: 0x28, end: 0x30 },
      { timeline: 2, start: 0x30, end: 2 ** 32 },
    ],
  });
  for (let at = 0; at < whole.length; at++)
    for (const damaged of [flipped(whole, at), whole.subarray(0, at)]) expect(() => parseManifest(damaged)).toThrow(BadCopy);
});

describe('the WAL of a copy', () => {
  const sizes = { pageBytes: 128, segmentBytes: 512 };
  const nameAt = (position: number) => walFileName(1, position, sizes);

  /** Also returns the positions of all bytes of the records. */
  function walOf(bodies: readonly Buffer[]) {
    const wal = Buffer.alloc(16 * sizes.segmentBytes);
    const used: number[] = [];
    let [at, previous] = [0, 0];
    const enterPage = () => {
      if (at % sizes.pageBytes !== 0) return;
      const isLong = at % sizes.segmentBytes === 0;
      wal.writeUInt16LE(isLong ? 2 : 0, at + 2);
      wal.writeUInt32LE(at, at + 8);
      at += isLong ? 40 : 24;
    };
    for (const body of bodies) {
      enterPage();
      const header = Buffer.alloc(24);
      header.writeUInt32LE(24 + body.length);
      header.writeUInt32LE(previous, 8);
      header.writeUInt32LE(crc32c(Buffer.concat([body, header.subarray(0, 20)])), 20);
      previous = at;
      for (const byte of [...header, ...body]) {
        enterPage();
        used.push(at);
        wal[at++] = byte;
      }
      at = Math.ceil(at / 8) * 8;
    }
    return { wal, used, end: at };
  }

  function check(wal: Buffer, end: number, chunkBytes: number, without = -1) {
    const checker = new WalCheck(sizes, 0, end, nameAt);
    for (const [i, segment] of inChunks(wal, sizes.segmentBytes).entries()) {
      const sink = i === without ? null : checker.file(nameAt(i * sizes.segmentBytes), segment.length);
      for (const chunk of inChunks(segment, chunkBytes)) sink?.write(chunk);
    }
    checker.finish();
  }

  it('is accepted as written, and refused with a changed bit in any record or without any of its files', () => {
    const bodies = fc.array(bytes(600), { minLength: 1, maxLength: 8 });
    fc.assert(
      fc.property(bodies, fc.integer({ min: 1, max: 600 }), fc.nat(), (written, chunkBytes, choice) => {
        const { wal, used, end } = walOf(written);
        const at = used[choice % used.length] as number;
        check(wal, end, chunkBytes);
        expect(() => check(flipped(wal, at), end, chunkBytes)).toThrow(BadCopy);
        expect(() => check(wal, end, chunkBytes, Math.floor(at / sizes.segmentBytes))).toThrow(`the WAL file ${nameAt(at)} is missing`);
      }),
      SEEDED,
    );
  });
});
