import fc from 'fast-check';
import { expect, it } from 'vitest';
import { UnreadableWal, WalReader } from './wal-records.ts';

const layout = { version: 150_000, pageBytes: 256, segmentBytes: 1024 };
const START = 4096;

/** Lays records out in pages, as the server does. A switch leaves the rest of its segment empty. */
function logOf(records: readonly { readonly xid: number; readonly length: number; readonly switches: boolean }[]) {
  const log = Buffer.alloc(64 * 1024);
  let [at, previous] = [0, 0];
  const starts: number[] = [];
  const enterPage = (left = 0) => {
    if (at % layout.pageBytes !== 0) return;
    log.writeUInt16LE(0xd110, at);
    log.writeUInt16LE((at % layout.segmentBytes === 0 ? 2 : 0) | Number(left > 0), at + 2);
    log.writeUInt32LE(left, at + 16);
    log.writeUInt32LE(START + at, at + 8);
    at += at % layout.segmentBytes === 0 ? 40 : 24;
  };
  for (const { xid, length, switches } of records) {
    const record = Buffer.alloc(34 + length, 0);
    record.writeUInt32LE(record.length, 0);
    record.writeUInt32LE(xid, 4);
    record.writeBigUInt64LE(BigInt(previous), 8);
    // The others are commits, whose main data are only a time.
    record.set(switches ? [0x40, 0] : [0, 1], 16);
    record.set([255, 8], 24);
    enterPage();
    previous = START + at;
    starts.push(previous);
    for (const [i, byte] of record.entries()) {
      enterPage(record.length - i);
      log[at++] = byte;
    }
    at = Math.ceil(at / (switches ? layout.segmentBytes : 8)) * (switches ? layout.segmentBytes : 8);
  }
  return { log, starts, end: START + at };
}

function readerOf(xids: number[], from = START) {
  return new WalReader(layout, from, { ended: ({ xid }) => void xids.push(xid), written() {}, withdrawn() {}, created() {}, running() {} });
}

const records = fc.array(
  fc.record({ xid: fc.integer({ min: 1, max: 2 ** 32 - 1 }), length: fc.nat(700), switches: fc.nat(9).map((n) => n === 0) }),
  { minLength: 2, maxLength: 20 },
);

it('every record is read once, wherever pages, segments and earlier readings end', () => {
  fc.assert(
    fc.property(records, fc.array(fc.nat(4000)), (all, stops) => {
      const { log, end } = logOf(all);
      const xids: number[] = [];
      const reader = readerOf(xids);
      for (const stop of [...stops.map((n) => Math.min(end, START + 8 * n)).sort((a, b) => a - b), end]) reader.read(log, START, stop);
      expect(xids).toEqual(all.filter(({ switches }) => !switches).map(({ xid }) => xid));
      expect(reader.position).toBeGreaterThanOrEqual(end);
    }),
    { seed: 1, numRuns: 300 },
  );
});

it('a reader that begins at a segment skips the rest of the record before it', () => {
  fc.assert(
    fc.property(records, fc.nat(5), (all, segment) => {
      const { log, starts, end } = logOf(all);
      const [xids, from] = [[] as number[], START + segment * layout.segmentBytes];
      // The rest of a switch is followed by an empty segment, which the reader refuses.
      fc.pre(all[starts.findLastIndex((start) => start < from)]?.switches !== true);
      readerOf(xids, from).read(log, START, end);
      expect(xids).toEqual(all.filter(({ switches }, i) => !switches && (starts[i] as number) >= from).map(({ xid }) => xid));
    }),
    { seed: 1, numRuns: 300 },
  );
});

it.for([
  ['a recycled page', 256 + 8],
  ['a record that names another predecessor', 40 + 48 + 8],
] as const)('%s is refused', ([, at]) => {
  const { log, end } = logOf([8, 8, 600].map((length) => ({ xid: 1, length, switches: false })));
  log.writeUInt32LE(8, at);
  expect(() => readerOf([]).read(log, START, end)).toThrow(UnreadableWal);
});
