import { crc32 as zlibCrc32 } from 'node:zlib';
import { describe, expect, test } from 'vitest';
import { byLevel } from '../../../test/support/level.ts';
import { Random } from '../../base/core/index.ts';
import { portableCrc32 } from './checksum.ts';
import { readWholeFile } from './files.ts';
import { segmentName } from './log-segment.ts';
import { SegmentedLog } from './segmented-log.ts';
import { deferred, SimulatedDisk } from './testing.ts';

const DIR = '/data/log';

interface Opened {
  readonly log: SegmentedLog;
  readonly records: Buffer[];
  readonly failure: Promise<Error>;
}

async function open(disk: SimulatedDisk): Promise<Opened> {
  const records: Buffer[] = [];
  const { promise: failure, resolve: onFailure } = deferred<Error>();
  const log = await SegmentedLog.open({
    dir: DIR,
    files: disk.files(),
    segmentBytes: 4096,
    retryMs: 1,
    onRecord: (record) => records.push(record),
    onFailure,
  });
  return { log, records, failure };
}

const append = (log: SegmentedLog, record: Uint8Array): Promise<number> => new Promise((done) => log.append(record, done));

/** Its number, and then zeros or other bytes: a torn write also leaves zeros. */
function recordOf(number: number, random: Random): Buffer {
  const record = Buffer.alloc(4 + random.below(random.pick([20, 600, 2000, 6000])), random.pick([0, 7, 255]));
  record.writeUInt32BE(number);
  return record;
}

const pathOf = (segment: number): string => `${DIR}/${segmentName(segment)}`;

async function rewrite(disk: SimulatedDisk, segment: number, change: (bytes: Buffer) => Buffer): Promise<void> {
  const files = disk.files();
  const bytes = change(await readWholeFile(files, pathOf(segment)));
  await (await files.open(pathOf(segment), 'create')).write(bytes, 0);
}

/** Ten records of 1,000 bytes, one in each frame of 1,024: three in each of the segments 1 to 3, and one in segment 4. */
async function filled(ending: 'closed' | 'killed' = 'closed'): Promise<SimulatedDisk> {
  const disk = new SimulatedDisk();
  const { log } = await open(disk);
  for (let i = 1; i <= 10; i++) await append(log, Buffer.alloc(1000, i));
  if (ending === 'killed') disk.kill();
  await log.close();
  return disk;
}

describe('crashes', () => {
  const seeds = byLevel({ test: 20, all: 1000 });

  test(`no acknowledged record is lost in ${seeds * 15} power cuts and kills, also during recovery`, async () => {
    let repairs = 0;
    for (let seed = 1; seed <= seeds; seed++) {
      const random = new Random(seed, 'log');
      const disk = new SimulatedDisk();
      const written: Buffer[] = [];
      const segments: number[] = [];
      let [acknowledged, released] = [0, 0];
      for (let life = 0; life < 15; life++) {
        let operations = random.below(120);
        const { promise: crashed, resolve } = deferred();
        const duringFrame = random.below(2) === 0;
        disk.beforeOperation = (syscall, path) => {
          if (operations-- > 0 || (duringFrame && !(syscall === 'fdatasync' && path.endsWith('.log')))) return;
          if (random.below(4) === 0) disk.kill();
          else disk.cutPower(random);
          resolve();
        };
        const opened = await open(disk).catch((error) => (error.code === 'EIO' ? null : expect.fail(`seed ${seed}: ${error.message}`)));
        if (opened === null) continue;
        const { log, records } = opened;
        const first = records[0]?.readUInt32BE() ?? 0;
        expect([first <= released, first + records.length >= acknowledged], `seed ${seed}`).toEqual([true, true]);
        expect(
          records.every((record, i) => record.equals(written[first + i] as Buffer)),
          `seed ${seed}`,
        ).toBe(true);
        // What was read once must not vanish later either.
        acknowledged = written.length = first + records.length;
        repairs += Math.sign(log.repairedBytes);
        const writer = (): void => {
          const number = written.push(recordOf(written.length, random)) - 1;
          log.append(written[number] as Buffer, (segment) => {
            acknowledged = number + 1;
            segments[number] = segment;
            const kept = segments[number - 3];
            if (random.below(5) === 0 && kept !== undefined) {
              released = number - 3;
              log.release(kept);
            }
            writer();
          });
        };
        segments.length = 0;
        for (let writers = random.between(1, 3); writers > 0; writers--) writer();
        await crashed;
        await opened.failure;
        await log.close();
      }
    }
    expect(repairs).toBeGreaterThan(seeds / 2);
  });

  test('a frame that ends at any byte is dropped, and the log goes on', async () => {
    for (const keptBytes of [1, 15, 16, 17, 500, 1023]) {
      const disk = await filled('killed');
      await rewrite(disk, 4, (bytes) => bytes.fill(0, 32 + keptBytes));
      const { log, records } = await open(disk);
      expect(records).toHaveLength(9);
      await append(log, Buffer.from('next'));
      await log.close();
      const again = await open(disk);
      expect([again.records.at(-1)?.toString(), again.log.repairedBytes]).toEqual(['next', 0]);
      await again.log.close();
    }
  });
});

describe('damage', () => {
  const flip = (offset: number) => (bytes: Buffer) => bytes.fill(bytes.readUInt8(offset) ^ 4, offset, offset + 1);
  const cases: [string, (disk: SimulatedDisk) => Promise<void>, string][] = [
    ['a zeroed middle', (disk) => rewrite(disk, 2, (bytes) => bytes.fill(0, 1056, 2080)), `${pathOf(2)} is damaged at offset 1056`],
    [
      'a zeroed end of an older segment',
      (disk) => rewrite(disk, 2, (bytes) => bytes.fill(0, 2080)),
      `${pathOf(2)} is damaged at offset 2080`,
    ],
    [
      'a zeroed last record of a closed log',
      (disk) => rewrite(disk, 4, (bytes) => bytes.fill(0, 32, 1056)),
      `${pathOf(4)} is damaged at offset 32`,
    ],
    ['a truncated last segment', (disk) => rewrite(disk, 4, (bytes) => bytes.subarray(0, 32)), `${pathOf(4)} is damaged at offset 32`],
    ['an emptied segment', (disk) => rewrite(disk, 4, () => Buffer.alloc(0)), `${pathOf(4)} is damaged at offset 0`],
    ['a repeated frame', (disk) => rewrite(disk, 1, (bytes) => bytes.copyWithin(1056, 32, 1056)), `${pathOf(1)} is damaged at offset 1056`],
    ['a missing first segment', (disk) => disk.files().remove(pathOf(1)), `${pathOf(1)} is missing`],
    ['a missing middle segment', (disk) => disk.files().remove(pathOf(3)), `${pathOf(3)} is missing`],
    [
      'missing last segments',
      async (disk) => void (await Promise.all([4, 5].map((n) => disk.files().remove(pathOf(n))))),
      `${pathOf(4)} is missing`,
    ],
    [
      'a segment of another log',
      async (disk) => {
        const foreign = await readWholeFile((await filled()).files(), pathOf(2));
        await rewrite(disk, 2, () => foreign);
      },
      `${pathOf(2)} is damaged at offset 16`,
    ],
    [
      'a later format',
      (disk) =>
        rewrite(disk, 1, (bytes) => {
          bytes.writeUInt16BE(2, 6);
          bytes.writeUInt32BE(zlibCrc32(bytes.subarray(0, 28)), 28);
          return bytes;
        }),
      'has log format 2, and this release reads 1',
    ],
  ];

  test.each(cases)('%s is refused, and stays refused', async (_, damage, message) => {
    const disk = await filled();
    await damage(disk);
    for (let i = 0; i < 2; i++)
      await expect(open(disk)).rejects.toMatchObject({ code: 'LC_FILE', message: expect.stringContaining(message) });
  });

  test('a flipped bit in any record or header is refused, even in the last frame of a killed process', async () => {
    const disk = await filled('killed');
    const random = new Random(1, 'flips');
    for (let i = 0; i < byLevel({ test: 100, all: 5000 }); i++) {
      const segment = random.between(1, 4);
      const offset = random.below(segment === 4 ? 1056 : 3104);
      await rewrite(disk, segment, flip(offset));
      const frame = offset < 32 ? 0 : offset - ((offset - 32) % 1024);
      await expect(open(disk), `offset ${offset}`).rejects.toThrow(`${pathOf(segment)} is damaged at offset ${frame}:`);
      await rewrite(disk, segment, flip(offset));
    }
  });
});

test('records that arrive during a write share the next sync', async () => {
  const { log } = await open(new SimulatedDisk());
  const first = append(log, Buffer.from('first'));
  await new Promise(setImmediate);
  await Promise.all([first, ...Array.from({ length: 100 }, () => append(log, Buffer.from('more')))]);
  expect(log.syncs.count).toBe(2);
  await log.close();
});

test('released segments are deleted', async () => {
  const disk = await filled();
  const { log } = await open(disk);
  log.release(3);
  await log.close();
  const { records, log: again } = await open(disk);
  expect(records.map((record) => record[0])).toEqual([7, 8, 9, 10]);
  await again.close();
  expect(again.diskBytes + (await disk.files().size(`${DIR}/end`))).toBe(disk.usedBytes);
});

test('a full disk shows before a record has to wait, and the record is written once there is room', async () => {
  const disk = new SimulatedDisk();
  disk.capacity = 6000;
  const { log } = await open(disk);
  await expect.poll(() => log.full, { interval: 1 }).toBe(true);
  await append(log, Buffer.alloc(3000));
  expect(log.blocked).toBe(false);
  const waiting = append(log, Buffer.alloc(9000));
  await expect.poll(() => log.blocked, { interval: 1 }).toBe(true);
  disk.capacity = 30_000;
  expect([await waiting, log.full]).toEqual([2, false]);
  await log.close();
});

test('after a failed sync nothing is acknowledged any more', async () => {
  const disk = new SimulatedDisk();
  const { log, failure } = await open(disk);
  await expect.poll(() => log.diskBytes, { interval: 1 }).toBe(8192);
  const acknowledged: number[] = [];
  disk.beforeSync = () => Promise.reject(new Error('EIO'));
  log.append(Buffer.from('lost'), (segment) => acknowledged.push(segment));
  expect((await failure).message).toBe('EIO');
  disk.beforeSync = () => {};
  log.append(Buffer.from('later'), (segment) => acknowledged.push(segment));
  await log.close();
  expect(acknowledged).toEqual([]);
});

test("the checksum for older releases of Node.js equals zlib's", () => {
  const bytes = Buffer.from(Array.from({ length: 1000 }, (_, i) => i * 31));
  for (const seed of [0, 1, 0xffff_fffe]) expect(portableCrc32(bytes, seed)).toBe(zlibCrc32(bytes, seed));
});

test('zeros in place of the last records of a closed log are damage', async () => {
  const disk = new SimulatedDisk();
  const { log } = await open(disk);
  for (const text of ['first', 'second']) await append(log, Buffer.from(text));
  await log.close();
  await rewrite(disk, 1, (bytes) => bytes.fill(0, 64));
  await expect(open(disk)).rejects.toThrow(/0000000001.log.* 64\b.*when it was closed/);
});
