/**
 * Checks that the WAL files of a copy hold every record of a range (xlog_internal.h, xlogrecord.h). A manifest has no checksums of
 * them, but each record has its own, and the position of the record before it.
 */
import { BadCopy } from './bad-copy.ts';
import { crc32c } from './crc32c.ts';
import type { Sink } from './tar.ts';

export interface WalSizes {
  readonly pageBytes: number;
  readonly segmentBytes: number;
}

const [RECORD_HEADER, PREVIOUS_AT, INFO_AT, MANAGER_AT, CRC_AT] = [24, 8, 16, 17, 20];
const [LONG_HEADER, OVERWRITES_CONTINUATION] = [0x2, 0x8];
const [XLOG, SWITCH, TABLESPACE, CREATE] = [0, 0x40, 5, 0x00];

export const hex8 = (number: number): string => number.toString(16).toUpperCase().padStart(8, '0');

/** The name of the file with this position. */
export function walFileName(timeline: number, position: number, { segmentBytes }: WalSizes): string {
  return hex8(timeline) + hex8(Math.floor(position / 2 ** 32)) + hex8(Math.floor((position % 2 ** 32) / segmentBytes));
}

export class WalCheck {
  /** Replaying such a record writes to the tablespace's original path. */
  createsTablespace = false;
  /** The bytes before the end of the range that are on its page, without the page's header. */
  tail = Buffer.alloc(0);
  readonly #sizes: WalSizes;
  readonly #end: number;
  readonly #fileAt: (position: number) => string;
  readonly #header = Buffer.alloc(RECORD_HEADER);
  #position: number;
  #previous: number | null = null;
  #record: { readonly start: number; readonly length: number; read: number; crc: number } | null = null;

  /** A record must begin at `start`, or after the page header there. `fileAt` names the file that has a position. */
  constructor(sizes: WalSizes, start: number, end: number, fileAt: (position: number) => string) {
    this.#sizes = sizes;
    this.#position = start;
    this.#end = end;
    this.#fileAt = fileAt;
  }

  get #isComplete(): boolean {
    return this.#position >= this.#end && this.#record === null;
  }

  /** Takes a file if it is the next one of the range. The sink throws BadCopy. */
  file(name: string, size: number): Sink | null {
    const { pageBytes, segmentBytes } = this.#sizes;
    if (this.#isComplete || name !== this.#fileAt(this.#position)) return null;
    if (size !== segmentBytes) throw new BadCopy(`the WAL file ${name} has ${size} bytes instead of ${segmentBytes}`);
    const page = Buffer.alloc(pageBytes);
    let [address, filled] = [this.#position - (this.#position % segmentBytes), 0];
    const write = (bytes: Buffer): void => {
      for (let at = 0; at < bytes.length && !this.#isComplete; ) {
        const copied = bytes.copy(page, filled, at);
        [at, filled] = [at + copied, filled + copied];
        if (filled < pageBytes) return;
        if (address + pageBytes > this.#position && !this.#readPage(page, address)) throw new BadCopy(`the WAL file ${name} is damaged`);
        [address, filled] = [address + pageBytes, 0];
      }
    };
    return { write, end: () => undefined };
  }

  /** Throws BadCopy unless the whole range was read. */
  finish(): void {
    if (!this.#isComplete) throw new BadCopy(`the WAL file ${this.#fileAt(this.#position)} is missing`);
  }

  /** Returns whether the page is intact. */
  #readPage(page: Buffer, address: number): boolean {
    if (Number(page.readBigUInt64LE(8)) !== address) return false;
    const flags = page.readUInt16LE(2);
    const first = flags & LONG_HEADER ? 40 : 24;
    // After a crash, the rest of a record is missing, and the log goes on at this page.
    if (flags & OVERWRITES_CONTINUATION) this.#record = null;
    if (address < this.#end && this.#end <= address + page.length) this.tail = Buffer.from(page.subarray(first, this.#end - address));
    this.#position = Math.max(this.#position, address + first);
    while (this.#position < address + page.length && !this.#isComplete) {
      const at = this.#position - address;
      this.#record ??= { start: this.#position, length: page.readUInt32LE(at), read: 0, crc: 0 };
      const record = this.#record;
      if (record.length < RECORD_HEADER) return false;
      const part = page.subarray(at, at + record.length - record.read);
      const ofHeader = record.read < RECORD_HEADER ? part.copy(this.#header, record.read) : 0;
      record.crc = crc32c(part.subarray(ofHeader), record.crc);
      record.read += part.length;
      this.#position += Math.ceil(part.length / 8) * 8;
      if (record.read === record.length && !this.#endRecord(record.start, record.crc)) return false;
    }
    return true;
  }

  /** Returns whether the record is intact. Its checksum covers the header last. */
  #endRecord(start: number, bodyCrc: number): boolean {
    const header = this.#header;
    const follows = this.#previous === null || Number(header.readBigUInt64LE(PREVIOUS_AT)) === this.#previous;
    const [manager, operation] = [header.readUInt8(MANAGER_AT), header.readUInt8(INFO_AT) & 0xf0];
    const { segmentBytes } = this.#sizes;
    [this.#previous, this.#record] = [start, null];
    if (manager === XLOG && operation === SWITCH) this.#position = Math.ceil(this.#position / segmentBytes) * segmentBytes;
    this.createsTablespace ||= manager === TABLESPACE && operation === CREATE;
    return follows && crc32c(header.subarray(0, CRC_AT), bodyCrc) === header.readUInt32LE(CRC_AT);
  }
}
