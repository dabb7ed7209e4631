/** CRC-32C (RFC 3720, B.4), which PostgreSQL uses for WAL records and, by default, for the files of a backup. Node.js has only CRC-32. */
import checksum from 'crc-32/crc32c.js';

/** `previous` is the result for the bytes before these. */
export const crc32c = (bytes: Uint8Array, previous = 0): number => checksum.buf(bytes, previous) >>> 0;
