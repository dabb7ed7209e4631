/**
 * Serves clients whose `:authority` is no host. etcd's Go clients send a URL there (3.4) or `#initially=[ENDPOINTS]` (3.5.0). etcd
 * accepts that, but Node.js resets the stream. On such a connection the value is replaced in every request that spells it out, which
 * a client does again whenever its header table has dropped it. The replacement is never longer, so the server's table keeps
 * all that the client's has, at the same indexes (HPACK, RFC 7541, section 2.3.3).
 */
import type { Socket } from 'node:net';
import { Duplex } from 'node:stream';

export const PREFACE_BYTES = 24;
export const FRAME_HEADER_BYTES = 9;
/** The largest frame that the server's settings allow. */
const MAX_PAYLOAD_BYTES = 16_384;
const HEADERS = 1;
const [PADDED, PRIORITY] = [0x08, 0x20];
const AUTHORITY_INDEX = 1;
const REPLACEMENT = Buffer.from('\x01x', 'latin1');
/** A name or an address, and a port. */
const VALID_AUTHORITY = /^[\w%.:[\]~-]*$/;

/** The Huffman code (appendix B) is canonical, so it follows from the symbols of each length. No longer code is valid in a host. */
const SYMBOLS_BY_BITS: Readonly<Record<number, string>> = {
  5: '012aceiost',
  6: ' %-./3456789=A_bdfghlmnpru',
  7: ':BCDEFGHIJKLMNOPQRSTUVWYjkqvwxyz',
  8: '&*,;XZ',
  10: '!"()?',
  11: "'+|",
  12: '#>',
  13: '\0$@[]~',
};
const MAX_CODE_BITS = 13;

function decodeHuffman(bytes: Buffer): string {
  let [text, offset, bits] = ['', 0, 0];
  for (let at = 0; at < 8 * bytes.length; at++) {
    offset = 2 * offset + (((bytes[at >> 3] as number) >> (7 - (at & 7))) & 1);
    const symbols = SYMBOLS_BY_BITS[++bits] ?? '';
    if (offset < symbols.length) [text, offset, bits] = [text + symbols[offset], 0, 0];
    else if (bits === MAX_CODE_BITS) return `${text}\ufffd`;
    else offset -= symbols.length;
  }
  return text;
}

/** Where the value of an invalid `:authority` starts and ends in a block of headers. */
function findInvalidAuthority(block: Buffer): [start: number, end: number] | null {
  let at = 0;
  const readInteger = (prefixBits: number): number => {
    const max = 2 ** prefixBits - 1;
    let value = (block[at++] ?? 0) & max;
    for (let [more, factor] = [value === max, 1]; more && factor < 2 ** 32; factor *= 128) {
      const byte = block[at++] ?? 0;
      value += (byte & 127) * factor;
      more = byte > 127;
    }
    return value;
  };
  const readText = (): string => {
    const isHuffman = (block[at] ?? 0) > 127;
    const length = readInteger(7);
    const bytes = block.subarray(at, at + length);
    at += length;
    return isHuffman ? decodeHuffman(bytes) : bytes.toString('latin1');
  };
  while (at < block.length) {
    const first = block[at] as number;
    // An indexed header, a new size of the table, or a literal with or without indexing.
    if (first >= 0x80) readInteger(7);
    else if (first >> 5 === 1) readInteger(5);
    else {
      const index = readInteger(first >= 0x40 ? 6 : 4);
      const isAuthority = index === 0 ? readText() === ':authority' : index === AUTHORITY_INDEX;
      const start = at;
      const value = readText();
      if (isAuthority) return at > block.length || VALID_AUTHORITY.test(value) ? null : [start, at];
    }
  }
  return null;
}

/** Returns the same frame if there is nothing to repair. */
export function repairFrame(frame: Buffer): Buffer {
  if (frame[3] !== HEADERS) return frame;
  const flags = frame[4] as number;
  const blockAt = FRAME_HEADER_BYTES + (flags & PADDED ? 1 : 0) + (flags & PRIORITY ? 5 : 0);
  const found = findInvalidAuthority(frame.subarray(blockAt));
  if (found === null) return frame;
  const repaired = Buffer.concat([frame.subarray(0, blockAt + found[0]), REPLACEMENT, frame.subarray(blockAt + found[1])]);
  repaired.writeUIntBE(repaired.length - FRAME_HEADER_BYTES, 0, 3);
  return repaired;
}

/** The connection with every frame repaired. `socket` is paused, and its next bytes are the preface. */
export function repairAuthorities(socket: Socket): Duplex {
  let held: Buffer = Buffer.alloc(0);
  let hasPreface = false;
  const repaired = new Duplex({
    read: () => void socket.resume(),
    write: (chunk, _, done) => void socket.write(chunk, done),
    final: (done) => void socket.end(done),
    destroy(error, done) {
      socket.destroy();
      done(error);
    },
  });
  socket.on('data', (chunk: Buffer) => {
    held = Buffer.concat([held, chunk]);
    const pieces: Buffer[] = [];
    while (held.length >= FRAME_HEADER_BYTES) {
      const length = hasPreface ? FRAME_HEADER_BYTES + held.readUIntBE(0, 3) : PREFACE_BYTES;
      if (length > FRAME_HEADER_BYTES + MAX_PAYLOAD_BYTES) return void socket.destroy();
      if (length > held.length) break;
      pieces.push(hasPreface ? repairFrame(held.subarray(0, length)) : held.subarray(0, length));
      held = held.subarray(length);
      hasPreface = true;
    }
    if (pieces.length > 0 && !repaired.push(Buffer.concat(pieces))) socket.pause();
  });
  socket.once('close', () => repaired.destroy());
  return repaired.on('error', () => {});
}
