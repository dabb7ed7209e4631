/**
 * Header compression of HTTP/2 (RFC 7541). The decoder is complete. The encoder keeps no dynamic table, so a recorded header block
 * can be sent again on any connection. Names and values are Latin-1, one character for each byte.
 */
import { decodeHuffman } from './huffman.ts';

export interface HeaderField {
  readonly name: string;
  readonly value: string;
  /** No intermediary may add it to a table. */
  readonly isSensitive?: boolean;
}

/** A header block that cannot be decoded. The connection's table is unusable afterwards. */
export class HpackError extends Error {}

export const DEFAULT_TABLE_SIZE = 4096;
const ENTRY_OVERHEAD = 32;

const STATIC_TABLE: readonly HeaderField[] = `:authority|:method GET|:method POST|:path /|:path /index.html|:scheme http|:scheme https|
  :status 200|:status 204|:status 206|:status 304|:status 400|:status 404|:status 500|accept-charset|accept-encoding gzip, deflate|
  accept-language|accept-ranges|accept|access-control-allow-origin|age|allow|authorization|cache-control|content-disposition|
  content-encoding|content-language|content-length|content-location|content-range|content-type|cookie|date|etag|expect|expires|from|
  host|if-match|if-modified-since|if-none-match|if-range|if-unmodified-since|last-modified|link|location|max-forwards|
  proxy-authenticate|proxy-authorization|range|referer|refresh|retry-after|server|set-cookie|strict-transport-security|
  transfer-encoding|user-agent|vary|via|www-authenticate`
  .split(/\|\s*/)
  .map((entry) => entry.split(' '))
  .map(([name = '', ...words]) => ({ name, value: words.join(' ') }));

/** What a field counts towards the size of a table or of a header list. */
export const sizeOfField = ({ name, value }: HeaderField): number => name.length + value.length + ENTRY_OVERHEAD;

class BlockReader {
  readonly #bytes: Buffer;
  #offset = 0;

  constructor(bytes: Uint8Array) {
    this.#bytes = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
  }

  get isDone(): boolean {
    return this.#offset === this.#bytes.length;
  }

  peek(): number {
    const byte = this.#bytes[this.#offset];
    if (byte === undefined) throw new HpackError('the header block ends within a field');
    return byte;
  }

  #readByte(): number {
    const byte = this.peek();
    this.#offset++;
    return byte;
  }

  readInteger(prefixBits: number): number {
    const limit = (1 << prefixBits) - 1;
    let value = this.#readByte() & limit;
    if (value < limit) return value;
    for (let shift = 0; shift <= 28; shift += 7) {
      const byte = this.#readByte();
      value += (byte & 0x7f) * 2 ** shift;
      if (byte < 0x80) return value;
    }
    throw new HpackError('an integer of the header block is too large');
  }

  readString(): string {
    const isHuffman = this.peek() >= 0x80;
    const length = this.readInteger(7);
    const bytes = this.#bytes.subarray(this.#offset, this.#offset + length);
    if (bytes.length < length) throw new HpackError('the header block ends within a string');
    this.#offset += length;
    const text = isHuffman ? decodeHuffman(bytes) : bytes.toString('latin1');
    if (text === null) throw new HpackError('a string of the header block has an invalid Huffman code');
    return text;
  }
}

/** Decodes the header blocks of one direction of one connection, which must come in their order. */
export class HeaderDecoder {
  /** The largest table that the peer may ask for: the receiver's SETTINGS_HEADER_TABLE_SIZE. */
  allowedTableSize: number;
  /** The newest entry is the last. */
  readonly #table: HeaderField[] = [];
  #size = 0;
  #capacity = DEFAULT_TABLE_SIZE;

  constructor(allowedTableSize = Number.POSITIVE_INFINITY) {
    this.allowedTableSize = allowedTableSize;
  }

  get tableSize(): number {
    return this.#size;
  }

  /** Throws HpackError. */
  decode(block: Uint8Array): HeaderField[] {
    const reader = new BlockReader(block);
    const fields: HeaderField[] = [];
    while (!reader.isDone) {
      const first = reader.peek();
      if (first >= 0x80) fields.push(this.#lookUp(reader.readInteger(7)));
      else if (first >= 0x40) fields.push(this.#add(this.#readLiteral(reader, 6)));
      else if (first >= 0x20) this.#resize(reader.readInteger(5), fields.length);
      else if (first >= 0x10) fields.push({ ...this.#readLiteral(reader, 4), isSensitive: true });
      else fields.push(this.#readLiteral(reader, 4));
    }
    return fields;
  }

  #lookUp(index: number): HeaderField {
    const field = STATIC_TABLE[index - 1] ?? this.#table[this.#table.length + STATIC_TABLE.length - index];
    if (field === undefined) throw new HpackError(`index ${index} is not in the header table`);
    return field;
  }

  #readLiteral(reader: BlockReader, prefixBits: number): HeaderField {
    const index = reader.readInteger(prefixBits);
    const name = index === 0 ? reader.readString() : this.#lookUp(index).name;
    return { name, value: reader.readString() };
  }

  #add(field: HeaderField): HeaderField {
    this.#table.push(field);
    this.#size += sizeOfField(field);
    this.#evict();
    return field;
  }

  #resize(capacity: number, fieldsBefore: number): void {
    if (fieldsBefore > 0) throw new HpackError('the size of the header table changes after a field');
    if (capacity > this.allowedTableSize) throw new HpackError(`table size ${capacity} is above the limit (${this.allowedTableSize})`);
    this.#capacity = capacity;
    this.#evict();
  }

  #evict(): void {
    while (this.#size > this.#capacity) this.#size -= sizeOfField(this.#table.shift() as HeaderField);
  }
}

function encodeInteger(pattern: number, prefixBits: number, value: number): string {
  const limit = (1 << prefixBits) - 1;
  if (value < limit) return String.fromCharCode(pattern | value);
  const bytes = [pattern | limit];
  let rest = value - limit;
  for (; rest >= 0x80; rest >>>= 7) bytes.push(0x80 | (rest & 0x7f));
  return String.fromCharCode(...bytes, rest);
}

const encodeString = (text: string): string => encodeInteger(0, 7, text.length) + text;

function encodeField({ name, value, isSensitive = false }: HeaderField): string {
  const whole = isSensitive ? 0 : STATIC_TABLE.findIndex((entry) => entry.name === name && entry.value === value) + 1;
  if (whole > 0) return encodeInteger(0x80, 7, whole);
  const index = STATIC_TABLE.findIndex((entry) => entry.name === name) + 1;
  return encodeInteger(isSensitive ? 0x10 : 0, 4, index) + (index === 0 ? encodeString(name) : '') + encodeString(value);
}

/** `emptiesTable` begins the block with a table size of 0, which a peer expects after it has lowered its limit. */
export function encodeHeaders(fields: readonly HeaderField[], emptiesTable = false): Buffer {
  return Buffer.from((emptiesTable ? encodeInteger(0x20, 5, 0) : '') + fields.map(encodeField).join(''), 'latin1');
}
